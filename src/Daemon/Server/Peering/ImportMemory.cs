using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Limits the estimated memory of the catalogs of all peers together, whether they are connected or not. Thread safe.</summary>
/// <param name="limit">In bytes.</param>
internal sealed class ImportMemory(long limit)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _byPeer = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The limit for one service, which exists several times while it is replaced.</summary>
    public long ServiceLimit => limit / 4;

    /// <summary>Counts the peers that have had no stream under this leader, and forgets those that have been removed.</summary>
    public void Refresh(ClusterState state)
    {
        IReadOnlyList<string> importing = state.ImportingPeers(watches: null);
        lock (_gate)
        {
            foreach (string peer in _byPeer.Keys.Except(importing, _byPeer.Comparer).ToList())
            {
                if (state.Peering(peer, watches: null).Value is not { IsActive: true }) _byPeer.Remove(peer);
            }

            foreach (string peer in importing.Where(peer => !_byPeer.ContainsKey(peer)))
            {
                ClusterState imported = state.ImportedFrom(peer);
                _byPeer[peer] = imported.Services(watches: null).Value
                    .Sum(service => imported.CheckServiceNodes(service.Service, watches: null).Value.Sum(MemoryEstimate.ForInstance));
            }
        }
    }

    /// <summary>Records the memory of a peer's catalog, even above the limit.</summary>
    public void Set(string peer, long bytes)
    {
        lock (_gate) _byPeer[peer] = bytes;
    }

    /// <summary>Like <see cref="Set"/>, but returns an error instead of exceeding the limit.</summary>
    public string? TryGrow(string peer, long bytes)
    {
        lock (_gate)
        {
            if (_byPeer.Values.Sum() - _byPeer.GetValueOrDefault(peer) + bytes > limit) return Describe("all peers together", limit);
            _byPeer[peer] = bytes;
            return null;
        }
    }

    public string DescribeServiceLimit() => Describe("one service", ServiceLimit);

    /// <summary>Returns the buffer sizes for one stream, which shrink with the limit and with the number of peers.</summary>
    public ImportBuffers DivideBuffers(int peers)
    {
        long share = limit / Math.Max(peers, 1);
        return new(Math.Min(share / 8, 64 << 20), Math.Min(share / 8, 16 << 20), (int)Math.Min(share / 64, 8 << 20));
    }

    private static string Describe(string subject, long bytes) =>
        $"the importer has {bytes >> 20} MiB of memory for {subject}; give its servers more, or raise {PeeringLimits.HeapPercentKey}";
}

/// <summary>What one stream may hold of the resources that it has not stored, in bytes.</summary>
/// <param name="Queued">The decoded resources that wait for a round.</param>
/// <param name="Rejected">The decoded resources that wait for a retry.</param>
/// <param name="ReceiveWindow">The data that the peer may send ahead.</param>
internal readonly record struct ImportBuffers(long Queued, long Rejected, int ReceiveWindow);
