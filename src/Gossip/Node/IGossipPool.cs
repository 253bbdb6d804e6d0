using System.Net;
using System.Threading.Channels;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// Controls a gossip pool. Thread safe. Pending calls are cancelled when the node stops (<see cref="OperationCanceledException"/>).
/// </summary>
public interface IGossipPool : IMembership
{
    /// <summary>Pool events, for a single reader. The channel completes when the node stops.</summary>
    ChannelReader<PoolEvent> Events { get; }

    /// <summary>The pool's keyring; null if encryption is disabled.</summary>
    Keyring? Keyring { get; }

    /// <summary>Joins the given addresses sequentially.</summary>
    /// <param name="ignoreOld">Whether to ignore events that were fired before the join.</param>
    Task<JoinReport> JoinAsync(IReadOnlyList<JoinAddress> addresses, bool ignoreOld = true);

    /// <summary>
    /// Leaves the pool permanently. The node keeps acking probes until it stops. Returns false if the broadcast timed out.
    /// </summary>
    Task<bool> LeaveAsync();

    /// <summary>Forces a failed member into the left state. Returns false if the broadcast timed out.</summary>
    /// <param name="prune">Whether to remove the member from the member list immediately.</param>
    Task<bool> ForceLeaveAsync(string node, bool prune);

    /// <summary>Broadcasts new tags. Returns false if they are too large or the broadcast timed out.</summary>
    Task<bool> UpdateTagsAsync(IReadOnlyCollection<KeyValuePair<string, string>> tags);

    /// <summary>Fires a user event. Returns an error message, or null on success.</summary>
    Task<string?> FireEventAsync(string name, ReadOnlyMemory<byte> payload, bool canCoalesce);

    /// <summary>Sends a query to the pool, including the local node. Returns null if the query is too large.</summary>
    Task<PoolQuery?> QueryAsync(PoolQueryRequest request);

    /// <summary>Installs a key on all members, each of which validates it. Returns null if the query could not be sent.</summary>
    /// <param name="relayFactor">Number of members that relay a duplicate of each response, 0 to 5.</param>
    Task<KeyReport?> InstallKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0);

    /// <summary>Makes an installed key the primary key on all members.</summary>
    Task<KeyReport?> UseKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0);

    /// <summary>Removes a key from all members.</summary>
    Task<KeyReport?> RemoveKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0);

    /// <summary>Lists the installed keys with the number of members that have each.</summary>
    Task<KeyReport?> ListKeysAsync(byte relayFactor = 0);

    /// <summary>Returns this node's or a member's network coordinate, or null if it was never measured.</summary>
    Task<NodeCoordinate?> CoordinateAsync(string? node = null);

    /// <summary>UDP traffic since startup.</summary>
    DatagramStatistics Traffic => default;

    /// <summary>Returns statistics under the same names as Serf's, and <c>udp_unreachable</c> while UDP is blocked.</summary>
    Task<IReadOnlyDictionary<string, string>> StatisticsAsync();
}

/// <summary>Address to join.</summary>
/// <param name="Node">The expected node name at the address; null for any.</param>
/// <param name="PullsFirst">
/// Whether to fetch the remote state before sending the local state. A pool that this node rejects then never learns of this node. In a
/// plain join, that pool would merge the local state regardless, and gossip would connect the two pools.
/// </param>
public readonly record struct JoinAddress(IPEndPoint Address, string? Node = null, bool PullsFirst = false);

/// <param name="Joined">Number of addresses joined successfully.</param>
/// <param name="Failures">The errors for the remaining addresses.</param>
public sealed record JoinReport(int Joined, IReadOnlyList<JoinFailure> Failures);

/// <param name="Reason">The memberlist error message, without the address.</param>
public sealed record JoinFailure(IPEndPoint Address, string Reason);
