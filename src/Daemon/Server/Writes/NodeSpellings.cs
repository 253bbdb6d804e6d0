using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Proposes the writes of nodes, each with the spelling that its node already has. Like Consul 1.10, the state machine takes a known ID
/// with the name in another case for a rename, and deletes the node's services, checks and sessions. Thread safe.
/// </summary>
/// <remarks>
/// A node that is not stored yet has the spelling of the writes in flight, so no write waits. ACL rules are case-sensitive, so the caller
/// must authorize the request first, against both the requested and the stored name.
/// </remarks>
internal sealed class NodeSpellings(StateStore store)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeKey, (string Name, int Writes)> _inFlight = [];

    /// <summary>Returns whether two names select the same node in the catalog.</summary>
    public static bool IsSameNode(string left, string right) => left == right || ToKey(left) == ToKey(right);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<ProposalResult> ProposeAsync(RegisterRequest request, CommandProposer commands)
    {
        if (request.Id.Length == 0 || request.NamesPeer) return await commands.ProposeAsync(request);
        string name = Reserve(request.Id, request.Node, out NodeKey key);
        try
        {
            return await commands.ProposeAsync(name == request.Node ? request : Respell(request, name));
        }
        finally
        {
            Release(key);
        }
    }

    public ValueTask<ProposalResult> ProposeAsync(TxnRequest request, CommandProposer commands) =>
        request.Ops.Any(SetsNodeWithId) ? ProposeNodesAsync(request, commands) : commands.ProposeAsync(request);

    private static string ToKey(string text) => text.ToLowerInvariant();

    private static bool SetsNodeWithId(TxnOp op) => op.Node is { Verb: KvsOp.Set or KvsOp.Cas, Node.Id.Length: > 0 };

    private static RegisterRequest Respell(RegisterRequest request, string name)
    {
        return request with
        {
            Node = name,
            Check = request.Check is null ? null : RespellCheck(request.Check),
            Checks = request.Checks?.Select(RespellCheck).ToArray(),
        };

        HealthCheck RespellCheck(HealthCheck check) => check.Node == request.Node ? check with { Node = name } : check;
    }

    private async ValueTask<ProposalResult> ProposeNodesAsync(TxnRequest request, CommandProposer commands)
    {
        List<NodeKey> keys = [];
        try
        {
            TxnOp[] ops = [.. request.Ops];
            for (int i = 0; i < ops.Length; i++)
            {
                if (!SetsNodeWithId(ops[i])) continue;
                TxnNodeOp write = ops[i].Node!;
                string name = Reserve(write.Node.Id, write.Node.Name, out NodeKey key);
                keys.Add(key);
                ops[i] = ops[i] with { Node = write with { Node = write.Node with { Name = name } } };
            }

            return await commands.ProposeAsync(request with { Ops = ops });
        }
        finally
        {
            keys.ForEach(Release);
        }
    }

    /// <summary>Returns the spelling to log, which later writes of the node also get until <see cref="Release"/>.</summary>
    private string Reserve(string id, string name, out NodeKey key)
    {
        key = new NodeKey(ToKey(id), ToKey(name));
        lock (_gate)
        {
            // A write is released after it was applied, so under the lock, its spelling is either in flight or in the state.
            string? stored = store.Current.FindNodeById(id) is { } node && IsSameNode(node.Name, name) ? node.Name : null;
            ref (string Name, int Writes) entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_inFlight, key, out bool isInFlight);
            entry = (stored ?? (isInFlight ? entry.Name : name), entry.Writes + 1);
            return entry.Name;
        }
    }

    private void Release(NodeKey key)
    {
        lock (_gate)
        {
            if (--CollectionsMarshal.GetValueRefOrNullRef(_inFlight, key).Writes == 0) _inFlight.Remove(key);
        }
    }

    private readonly record struct NodeKey(string Id, string Name);
}
