using System.Collections.Concurrent;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>All results that the clients of one run received. Thread safe.</summary>
internal sealed class LoadRecords(string requestFile) : IDisposable
{
    private readonly ConcurrentDictionary<string, int> _failures = [];
    private int _responseCount;

    public Recorder History { get; } = new();

    public Journal Journal { get; } = new();

    public LooseReads Loose { get; } = new();

    public RequestLog Requests { get; } = new(requestFile);

    /// <summary>The number of writes that returned a result; used to measure progress.</summary>
    public int CompletedWrites => Volatile.Read(ref _responseCount);

    public int FailedWrites => _failures.Values.Sum();

    public void Dispose() => Requests.Dispose();

    public void RecordResponse() => Interlocked.Increment(ref _responseCount);

    public void Failed(Reply reply)
    {
        string text = reply.ToString();
        _failures.AddOrUpdate(text.Length > 100 ? text[..100] : text, 1, static (_, count) => count + 1);
    }

    /// <summary>The distinct failures with their counts, most frequent first.</summary>
    public IEnumerable<string> Failures => _failures.OrderByDescending(static each => each.Value).Take(20).Select(static each => $"{each.Value} x {each.Key.Trim()}");
}
