using System.Diagnostics;

namespace Consul.Fast.Daemon.Telemetry.Traffic;

/// <summary>
/// Counts requests by client, token and path during a sampling window. While no window is open, it costs one comparison per request. Thread
/// safe.
/// </summary>
internal sealed class RequestSampler
{
    /// <summary>The maximum number of concurrent sampling windows, each of which has its own tallies.</summary>
    private const int SamplesMax = 8;

    private readonly Lock _gate = new();
    private volatile RequestSample[] _samples = [];

    public bool IsActive => _samples.Length > 0;

    /// <param name="client">The client's address.</param>
    /// <param name="secret">The token's secret ID, or empty for none.</param>
    /// <param name="what">The HTTP method and path, or the RPC name.</param>
    /// <param name="startTimestamp">When the request began.</param>
    public void Record(string client, string secret, string what, long startTimestamp)
    {
        double milliseconds = Stopwatch.GetElapsedTime(startTimestamp).TotalMilliseconds;
        foreach (RequestSample sample in _samples) sample.Add(client, secret, what, milliseconds);
    }

    /// <summary>Samples requests for the given time. Returns null if too many sampling windows are already open.</summary>
    /// <exception cref="OperationCanceledException">The caller cancelled the sampling.</exception>
    public async Task<RequestSample?> SampleAsync(TimeSpan time, CancellationToken cancellation)
    {
        var sample = new RequestSample();
        lock (_gate)
        {
            if (_samples.Length >= SamplesMax) return null;
            _samples = [.. _samples, sample];
        }

        try
        {
            await Task.Delay(time, cancellation);
            return sample;
        }
        finally
        {
            lock (_gate) _samples = [.. _samples.Where(each => each != sample)];
        }
    }
}

/// <summary>The requests that completed during one sampling window. Thread safe.</summary>
internal sealed class RequestSample
{
    private readonly Lock _gate = new();
    private readonly TopCounter _clients = new();
    private readonly TopCounter _tokens = new();
    private readonly TopCounter _paths = new();

    public long Requests { get; private set; }

    public void Add(string client, string token, string path, double milliseconds)
    {
        lock (_gate)
        {
            Requests++;
            _clients.Add(client, milliseconds);
            _tokens.Add(token, milliseconds);
            _paths.Add(path, milliseconds);
        }
    }

    /// <summary>Returns the top entries by client address, by token secret, and by method and path.</summary>
    /// <param name="redactPath">Applied before ranking, so that hidden paths share one row.</param>
    public (IReadOnlyList<TopCounter.UsageCounter> Clients, IReadOnlyList<TopCounter.UsageCounter> Secrets,
        IReadOnlyList<TopCounter.UsageCounter> Paths) Top(
        int count, Func<string, string> redactPath)
    {
        lock (_gate) return (_clients.Top(count), _tokens.Top(count), _paths.Rename(redactPath).Top(count));
    }
}
