using System.Diagnostics;
using System.Net;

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

    /// <summary>Returns the name of the other server that has an address, or null.</summary>
    public Func<IPAddress, string?> FindServer { get; init; } = static _ => null;

    public Func<IEnumerable<(IPAddress Caller, string Method)>> ListBlockingRpcs { get; init; } = static () => [];

    /// <summary>Splits a client into its address, and the name of its server or an empty string.</summary>
    public static (string Address, string Server) SplitClient(string client) =>
        client.Split(' ', 2) is [var address, var server] ? (address, server) : (client, "");

    /// <summary>Returns the client under which an RPC is counted. Another server's RPCs do not name the clients that caused them.</summary>
    public string GetRpcClient(IPAddress caller)
    {
        if (caller.IsIPv4MappedToIPv6) caller = caller.MapToIPv4();
        return FindServer(caller) is { } server ? $"{caller} {server}" : caller.ToString();
    }

    /// <param name="client">The client's address.</param>
    /// <param name="secret">The token's secret ID, or empty for none.</param>
    /// <param name="what">The HTTP method and path, or the RPC name.</param>
    /// <param name="startTimestamp">When the request began.</param>
    /// <param name="isBlocking">Whether the request may have waited for a change, so that its duration is no latency.</param>
    public void Record(string client, string secret, string what, long startTimestamp, bool isBlocking)
    {
        double? milliseconds = isBlocking ? null : Stopwatch.GetElapsedTime(startTimestamp).TotalMilliseconds;
        foreach (RequestSample sample in _samples) sample.Add(client, secret, what, milliseconds);
    }

    /// <summary>Samples requests for the given time. Returns null if too many sampling windows are already open.</summary>
    /// <exception cref="OperationCanceledException">The caller cancelled the sampling.</exception>
    public async Task<RequestSample?> SampleAsync(TimeSpan duration, TimeProvider time, CancellationToken cancellation)
    {
        var sample = new RequestSample();
        lock (_gate)
        {
            if (_samples.Length >= SamplesMax) return null;
            _samples = [.. _samples, sample];
        }

        try
        {
            await Task.Delay(duration, time, cancellation);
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

    /// <param name="milliseconds">Null for a blocking query.</param>
    public void Add(string client, string token, string path, double? milliseconds)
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
