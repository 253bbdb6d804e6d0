using System.Runtime.CompilerServices;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// The responses that a thread has written during its <see cref="WorkBatch"/>. They are sent back to back at the end of the batch, because
/// a send between two handlers evicts the handlers' code from the CPU cache.
/// </summary>
internal sealed class ResponseBatch : IThreadPoolWorkItem
{
    /// <summary>Each response holds a pooled array, and the shared pool retains this many arrays per core.</summary>
    private const int CountMax = 32;

    [ThreadStatic]
    private static ResponseBatch? _ofThread;

    private readonly List<(ResponseWriter Output, Action Resume)> _due = [];
    private bool _isSending;

    /// <summary>
    /// Sends as much of the output as the socket accepts with the rest of the batch, or does nothing. The caller must flush afterwards.
    /// </summary>
    public static Turn SendAsync(ResponseWriter output)
    {
        if (!output.HoldsLittle) return default;
        ResponseBatch responses = _ofThread ??= new ResponseBatch();
        if (responses._isSending || !WorkBatch.TryDefer(responses)) return default;
        if (responses._due.Count == CountMax) responses.Execute();
        return new Turn(responses, output);
    }

    public void Execute()
    {
        _isSending = true;
        foreach ((ResponseWriter output, _) in _due) output.SendGathered();
        foreach ((_, Action goOn) in _due) goOn();
        _due.Clear();
        _isSending = false;
    }

    /// <summary>Must be awaited immediately.</summary>
    public readonly struct Turn(ResponseBatch? responses, ResponseWriter output) : INotifyCompletion
    {
        public bool IsCompleted => responses is null;

        public Turn GetAwaiter() => this;

        public void OnCompleted(Action continuation) => responses!._due.Add((output, continuation));

        public void GetResult()
        {
        }
    }
}
