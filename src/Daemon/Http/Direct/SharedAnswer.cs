using System.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// This thread's last answer to a woken watch, until its <see cref="WorkBatch"/> ends: the next watch with the same request, byte for
/// byte, and the same result gets it without a handler.
/// </summary>
internal sealed class SharedAnswer : IThreadPoolWorkItem
{
    /// <summary>Beside a longer one the handler costs little.</summary>
    private const int AnswerMax = 16 * 1024;

    [ThreadStatic]
    private static SharedAnswer? _ofThread;

    private readonly PooledBuffer _request = new();
    private readonly PooledBuffer _answer = new();
    private SleepingCall? _call;

    public Route Route { get; private set; } = null!;

    public int RequestLength => _request.WrittenCount;

    public ReadOnlySpan<byte> Bytes => _answer.WrittenSpan;

    /// <param name="unread">Begins with the request.</param>
    public static SharedAnswer? Find(SleepingCall woken, ReadOnlySpan<byte> unread) =>
        _ofThread is { _call: { } call } last && woken.HasResultOf(call) && unread.StartsWith(last._request.WrittenSpan) ? last : null;

    public static void Keep(SleepingCall woken, Route route, ReadOnlySpan<byte> request, ReadOnlySpan<byte> answer)
    {
        SharedAnswer last = _ofThread ??= new SharedAnswer();
        if (answer.Length is 0 or > AnswerMax || !WorkBatch.TryDefer(last)) return;
        last.Forget();
        (last._call, last.Route) = (woken, route);
        last._request.Write(request);
        last._answer.Write(answer);
    }

    void IThreadPoolWorkItem.Execute() => Forget();

    private void Forget()
    {
        _call = null;
        _request.Clear();
        _answer.Clear();
    }
}
