using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;

namespace Consul.Fast.Gossip.Tests.Core.Fakes;

/// <summary>Admits every node. Tags that begin with <c>id</c> distinguish nodes with the same name.</summary>
internal sealed class IdentityPolicy : IPoolPolicy
{
    public bool Admits(in Alive candidate) => true;

    public bool AdmitsMerge(ReadOnlySpan<PushNodeState> nodes) => true;

    public bool IsSameNode(ReadOnlyMemory<byte> meta, ReadOnlyMemory<byte> other) =>
        meta.Span.StartsWith("id"u8) && meta.Span.SequenceEqual(other.Span);

    public TimeSpan? ForgetAfter(ReadOnlyMemory<byte> meta) => null;

    public bool Matches(ReadOnlySpan<byte> expression, ReadOnlySpan<byte> text) => OpenPolicy.Instance.Matches(expression, text);
}
