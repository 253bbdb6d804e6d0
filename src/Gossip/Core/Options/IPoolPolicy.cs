using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Options;

/// <summary>
/// Decisions delegated to the pool's owner. The methods must be pure and fast, and are called on the loop that owns the core. Arguments are
/// valid only during the call.
/// </summary>
internal interface IPoolPolicy
{
    /// <summary>
    /// Returns whether a node may be a member. Called for each alive message that would change state, including messages about the local
    /// node.
    /// </summary>
    bool Admits(in Alive candidate);

    /// <summary>
    /// Returns whether the whole remote pool with these nodes may merge with the local pool. Called for every push/pull that is a join.
    /// </summary>
    bool AdmitsMerge(ReadOnlySpan<PushNodeState> nodes);

    /// <summary>The reason for the last rejection by <see cref="AdmitsMerge"/>.</summary>
    string ValidateMerge => "merge refused";

    /// <summary>
    /// Returns whether two records with the same name describe the same node, rather than two nodes with conflicting names.
    /// </summary>
    bool IsSameNode(ReadOnlyMemory<byte> meta, ReadOnlyMemory<byte> other) => false;

    /// <summary>Returns how long after failing or leaving a member is reaped, or null for the pool's default.</summary>
    TimeSpan? ForgetAfter(ReadOnlyMemory<byte> meta);

    /// <summary>Returns whether an unanchored RE2 expression matches the text. Returns false if the expression does not compile.</summary>
    bool Matches(ReadOnlySpan<byte> expression, ReadOnlySpan<byte> text);
}

/// <summary>Admits all nodes, as a plain Serf agent does. Unlike Serf, it matches expressions as literal text.</summary>
internal sealed class OpenPolicy : IPoolPolicy
{
    public static readonly OpenPolicy Instance = new();

    public bool Admits(in Alive candidate) => true;

    public bool AdmitsMerge(ReadOnlySpan<PushNodeState> nodes) => true;

    public TimeSpan? ForgetAfter(ReadOnlyMemory<byte> meta) => null;

    public bool Matches(ReadOnlySpan<byte> expression, ReadOnlySpan<byte> text) => text.IndexOf(expression) >= 0;
}
