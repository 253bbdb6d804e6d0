using System.Globalization;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Options for a <see cref="CoordinateSender"/>: the node to report, and how often.</summary>
internal sealed record CoordinateSenderOptions
{
    public required string Datacenter { get; init; }

    /// <summary>The local node name.</summary>
    public required string Node { get; init; }

    /// <summary>The minimum interval between updates. Random jitter of up to the same length is added.</summary>
    public TimeSpan IntervalMin { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The target rate of updates per second across the whole pool. The interval grows with the number of members.</summary>
    public double RateTarget { get; init; } = 64;
}

/// <summary>Periodically sends this agent's network coordinate to the servers, provided that they all support coordinates.</summary>
/// <param name="token">Returns the ACL token for updates.</param>
/// <param name="callers">Resolves the token's accessor ID for log messages.</param>
internal sealed class CoordinateSender(
    IGossipPool lan, RpcServices services, CoordinateSenderOptions options, Func<string> token, ITokenResolver callers, TimeProvider time,
    ILogger logger)
    : IAsyncDisposable
{
    /// <summary>The first protocol version that supports coordinates.</summary>
    private const int Version = 3;

    /// <summary>Rate targets at or below this value are ignored.</summary>
    private const double RateMin = 1.0 / (24 * 60 * 60);

    private readonly BackgroundTask _task = new("coordinate updates", time, logger);
    private bool _hasReachedLeader;

    public void Start() => _task.Start([RunAsync]);

    public ValueTask DisposeAsync() => _task.StopAsync();

    /// <summary>Returns the update interval for a pool of the given size, without jitter.</summary>
    internal static TimeSpan Interval(CoordinateSenderOptions options, int members)
    {
        if (options.RateTarget <= RateMin) return options.IntervalMin;
        TimeSpan scaled = TimeSpan.FromSeconds(members / options.RateTarget);
        return scaled > options.IntervalMin ? scaled : options.IntervalMin;
    }

    /// <summary>Sends one coordinate update.</summary>
    /// <param name="stop">Abandons the update, which would otherwise delay a shutdown while there is no leader.</param>
    internal async Task SendAsync(CancellationToken stop)
    {
        if (!TryUnderstood(lan.Members.Servers, out bool understood, out string problem))
        {
            PoolLog.ServersUnclear(logger, problem);
            return;
        }

        if (!understood)
        {
            PoolLog.CoordinateSkipped(logger);
            return;
        }

        if (await lan.CoordinateAsync() is not { } coordinate) return;
        string secret = token();
        RpcResult<bool> result = await services.CallAsync(CoordinateMethods.Update, new CoordinateUpdateRequest(
            options.Datacenter,
            options.Node,
            lan.Local.Tag("segment"),
            new CoordinatePoint(coordinate.Vec, coordinate.Error, coordinate.Adjustment, coordinate.Height),
            secret)).AsTask().WaitAsync(stop);
        _hasReachedLeader |= result.Error is null || !RpcErrors.IsNoCluster(result.Error);
        if (result.Error is not { } error) return;
        if (RpcErrors.IsPermissionDenied(error))
            PoolLog.CoordinateBlocked(logger, await callers.GetAccessorAsync(secret));
        else PoolLog.CoordinateFailed(logger, _hasReachedLeader ? LogLevel.Error : LogLevel.Warning, error);
    }

    /// <summary>
    /// Determines whether there is at least one server and all servers support coordinates. Returns false and an error if a server's
    /// version tags are missing or invalid.
    /// </summary>
    private static bool TryUnderstood(IReadOnlyList<Member> servers, out bool understood, out string error)
    {
        understood = false;
        error = "";
        int understanding = 0;
        foreach (Member member in servers)
        {
            if (!TryVersion(member, "vsn_min", out int min, out error)) return false;
            if (!TryVersion(member, "vsn_max", out int max, out error)) return false;
            if (min <= Version && Version <= max) understanding++;
        }

        understood = servers.Count > 0 && understanding == servers.Count;
        return true;
    }

    private static bool TryVersion(Member member, string tag, out int version, out string error)
    {
        string text = member.Tag(tag);
        bool valid = int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out version);
        error = valid ? "" : $"strconv.Atoi: parsing {GoText.Quote(text)}: invalid syntax";
        return valid;
    }

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                TimeSpan interval = Interval(options, lan.Members.Count);
                await Task.Delay(interval + (interval * Random.Shared.NextDouble()), time, stop);
                await SendAsync(stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The agent or its pool is shutting down.
        }
    }
}
