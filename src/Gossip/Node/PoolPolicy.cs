using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// Adapts <c>IPoolAdmission</c> and Consul's tags to the core's policy interface. Regular expressions run in linear time, without
/// backtracking.
/// </summary>
internal sealed class PoolPolicy(IPoolAdmission? admission, ILogger logger) : IPoolPolicy
{
    private const int ExpressionBytesMax = 1024;

    public bool Admits(in Alive candidate) =>
        admission is null
        || admission.Admits(MemberConversion.From(candidate.Node, candidate.Addr, candidate.Meta, candidate.Vsn, MemberStatus.Alive));

    public bool AdmitsMerge(ReadOnlySpan<PushNodeState> nodes)
    {
        if (admission is null) return true;
        var members = new Member[nodes.Length];
        for (int i = 0; i < nodes.Length; i++)
        {
            ref readonly PushNodeState node = ref nodes[i];
            MemberStatus status = node.State switch
            {
                NodeState.Left => MemberStatus.Left,
                NodeState.Dead => MemberStatus.Failed,
                _ => MemberStatus.Alive,
            };
            members[i] = MemberConversion.From(node.Name, node.Addr, node.Meta, node.Vsn, status);
        }

        string? rejection = admission.ValidateMerge(members);
        ValidateMerge = rejection ?? "";
        return rejection is null;
    }

    public string ValidateMerge { get; private set; } = "";

    /// <inheritdoc/>
    /// <remarks>Compares the node ID tags, which stay the same when an agent changes its address.</remarks>
    public bool IsSameNode(ReadOnlyMemory<byte> meta, ReadOnlyMemory<byte> other) =>
        TagCodec.TryFind(meta, "id"u8, out ReadOnlyMemory<byte> id) && !id.IsEmpty
        && TagCodec.TryFind(other, "id"u8, out ReadOnlyMemory<byte> otherId) && id.Span.SequenceEqual(otherId.Span);

    public TimeSpan? ForgetAfter(ReadOnlyMemory<byte> meta)
    {
        if (!TagCodec.TryFind(meta, "rc_tm"u8, out ReadOnlyMemory<byte> tag)) return null;
        string text = Encoding.UTF8.GetString(tag.Span);
        if (GoDuration.TryParse(text, out long nanoseconds, out _)) return nanoseconds == 0 ? null : GoDuration.ToTimeSpan(nanoseconds);
        Log.MalformedForgetTag(logger, text);
        return null;
    }

    public bool Matches(ReadOnlySpan<byte> expression, ReadOnlySpan<byte> text)
    {
        if (expression.Length > ExpressionBytesMax) return false;
        try
        {
            return Regex.IsMatch(Encoding.UTF8.GetString(text), Encoding.UTF8.GetString(expression), RegexOptions.NonBacktracking);
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }
}
