using System.Net;
using System.Threading.Channels;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// This agent's handle to a gossip pool, which can be passed around before the underlying node starts. Until then the agent is the only
/// member, and operations that need other members throw. Thread safe.
/// </summary>
/// <param name="border">Hides foreign servers; null to hide none.</param>
internal sealed class LocalPool(Member self, Keyring? keyring, ForeignServerFilter? border = null) : IGossipPool, IAsyncDisposable
{
    private readonly Channel<PoolEvent> _none = Channel.CreateBounded<PoolEvent>(1);
    private volatile MemberList _selfOnly = [self];
    private volatile GossipNode? _node;

    public Member Local => _node?.Local ?? _selfOnly[0];

    public MemberList Members => border?.Members ?? AllMembers;

    /// <summary>All members, including the servers of other clusters.</summary>
    public MemberList AllMembers => _node?.Members ?? _selfOnly;

    public ChannelReader<PoolEvent> Events => _node?.Events ?? _none.Reader;

    public Keyring? Keyring => keyring;

    /// <inheritdoc cref="GossipNode.FormerMembers"/>
    public IReadOnlyList<KeyValuePair<string, IPEndPoint>> FormerMembers => _node?.FormerMembers ?? [];

    /// <summary>
    /// The rejoin that <see cref="RefreshAsync"/> waits for. A single server elects itself immediately, and would otherwise deregister the
    /// clients that it is about to find. Set before Raft starts.
    /// </summary>
    public Task PendingRejoin { get; set; } = Task.CompletedTask;

    private GossipNode Node => _node ?? throw new InvalidOperationException("The gossip pool has not been started.");

    /// <summary>Starts the node. Returns the local member, with the ports that the OS assigned.</summary>
    /// <param name="options">The node options. This pool's keyring is added to them.</param>
    /// <exception cref="IOException">The node cannot start. The message is shown to the user.</exception>
    public async Task<Member> StartAsync(GossipNodeOptions options, ILogger logger)
    {
        try
        {
            _node = await GossipNode.StartAsync(options with { Keyring = keyring }, logger);
        }
        catch (Exception exception) when (exception is IOException or ArgumentException or UnauthorizedAccessException)
        {
            throw new IOException(PoolErrors.ForStart(options, exception), exception);
        }

        return _node.Local;
    }

    public Task<JoinReport> JoinAsync(IReadOnlyList<JoinAddress> addresses, bool ignoreOld = true) => Node.JoinAsync(addresses, ignoreOld);

    public Task<bool> PingAsync(Member member) => Node.PingAsync(member);

    public async Task RefreshAsync()
    {
        await PendingRejoin;
        await Task.WhenAll(Members.Servers
            .Where(server => server.Name != Local.Name && server.Status is MemberStatus.Alive or MemberStatus.Failed)
            .Select(async server =>
            {
                // A join would wait ten seconds for a dead server.
                if (await PingAsync(server)) await JoinAsync([new JoinAddress(RememberedCluster.GetAddress(server))], ignoreOld: false);
            }));
    }

    public Task<bool> LeaveAsync() => Node.LeaveAsync();

    public Task<bool> ForceLeaveAsync(string node, bool prune) => Node.ForceLeaveAsync(node, prune);

    public Task<bool> UpdateTagsAsync(IReadOnlyCollection<KeyValuePair<string, string>> tags) => Node.UpdateTagsAsync(tags);

    public Task<string?> FireEventAsync(string name, ReadOnlyMemory<byte> payload, bool canCoalesce) =>
        Node.FireEventAsync(name, payload, canCoalesce);

    public Task<PoolQuery?> QueryAsync(PoolQueryRequest request) => Node.QueryAsync(request);

    public Task<KeyReport?> InstallKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0) => Node.InstallKeyAsync(key, relayFactor);

    public Task<KeyReport?> UseKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0) => Node.UseKeyAsync(key, relayFactor);

    public Task<KeyReport?> RemoveKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0) => Node.RemoveKeyAsync(key, relayFactor);

    public Task<KeyReport?> ListKeysAsync(byte relayFactor = 0) => Node.ListKeysAsync(relayFactor);

    /// <inheritdoc cref="GossipNode.ReplaceKeysAsync"/>
    public Task ReplaceKeysAsync(Keyring keys) => Node.ReplaceKeysAsync(keys);

    /// <summary>Returns a node's coordinate, or null if the pool has not started.</summary>
    public Task<NodeCoordinate?> CoordinateAsync(string? node = null) =>
        _node?.CoordinateAsync(node) ?? Task.FromResult<NodeCoordinate?>(null);

    public DatagramStatistics Traffic => _node?.Traffic ?? default;

    public Task<IReadOnlyDictionary<string, string>> StatisticsAsync() => Node.StatisticsAsync();

    public ValueTask DisposeAsync() => _node?.DisposeAsync() ?? ValueTask.CompletedTask;
}
