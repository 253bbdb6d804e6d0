using System.Globalization;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Computes the results of no-op commands without writing them to the Raft log: rewriting a key with the same value, locking a key held by
/// another session, or repeating a registration.
/// </summary>
/// <remarks>
/// The shortcut is invisible to clients. (1) The result comes from the code that applies the log, run against a state that the leader has
/// published, and is used only if no table changed: applied at that point, the command would have returned the same result, advanced no
/// index, woken no watch and left the same state. If the result contains the command's own index, the command goes through the log. (2) The
/// result is linearizable and ordered: the caller must read the state after the command has arrived, while no earlier proposal is pending,
/// and then confirm its leadership with a quorum.
/// </remarks>
public static class UnchangedCommands
{
    /// <summary>A placeholder for the command's Raft index. No log ever reaches this value, so it can be detected in a result.</summary>
    private const ulong NoIndex = ulong.MaxValue;

    private static readonly string s_noIndexText = NoIndex.ToString(CultureInfo.InvariantCulture);

    /// <summary>Applies a command to a scratch copy of the state.</summary>
    /// <param name="result">The result that the state machine would return.</param>
    /// <returns>False if the command changes the state or must go through the log for another reason.</returns>
    public static bool TryGetResult(ClusterState state, ReadOnlySpan<byte> command, out object? result)
    {
        ArgumentNullException.ThrowIfNull(state);
        result = null;
        command = CommandEnvelope.Open(command, out CommandOrigin? origin);
        if (command.IsEmpty || !IsTaken(RaftCommands.GetType(command))) return false;
        // A key promises the first result to later requests, and a retry may have one already. Other writes can be repeated if no-ops.
        if (origin?.WriteId is { MayBeRetry: true }) return false;
        var edit = new StateEdit(state.Tables) { Origin = origin };
        object? response;
        try
        {
            response = RaftCommands.Apply(edit, NoIndex, command);
        }
        catch (FatalApplyException)
        {
            // Let the normal apply path report the error.
            return false;
        }

        if (edit.Changes.Count > 0 || edit.LockDelays.Count > 0 || edit.Freeze() != state.Tables) return false;
        if (response is TxnResponse { Errors: { } errors } && errors.Any(NamesIndex)) return false;
        result = response;
        return true;
    }

    /// <summary>Cheaply checks whether a KV write is likely a no-op, so that ordinary writes do not pay for a trial run.</summary>
    public static bool IsLikely(ClusterState state, KvsRequest request)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(request);
        return IsLikely(state.Tables, request.Op, request.DirEnt);
    }

    /// <summary>Cheaply checks whether a registration is likely a no-op because everything in it is already registered.</summary>
    public static bool IsLikely(ClusterState state, RegisterRequest request)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(request);
        if (state.FindNodeByName(request.Node) is not { } node || node.Address != request.Address) return false;
        if (request.Service is { } service)
        {
            NodeService? known = state.Tables.Services.Get(GetKey(request.Node, service.Id));
            if (known?.Service != service.Service || known.Port != service.Port || known.Address != service.Address) return false;
        }

        foreach (HealthCheck? check in (ReadOnlySpan<HealthCheck?>)[request.Check, .. request.Checks ?? []])
        {
            if (check is null) continue;
            HealthCheck? known = state.Tables.Checks.Get(GetKey(request.Node, check.CheckId));
            if (known is null || known.Status != check.Status || known.Output != check.Output) return false;
        }

        return true;
    }

    /// <summary>Cheaply checks whether a transaction is likely a no-op because one of its conditions fails.</summary>
    public static bool IsLikely(ClusterState state, TxnRequest request)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(request);
        foreach (TxnOp op in request.Ops)
        {
            if (op.Kv is not { } kv) continue;
            KvRow? entry = state.Tables.Kv.Get(kv.DirEnt.Key);
            bool fails = kv.Verb switch
            {
                "cas" => (entry?.ModifyIndex ?? 0) != kv.DirEnt.ModifyIndex,
                "check-index" => entry?.ModifyIndex != kv.DirEnt.ModifyIndex,
                "check-not-exists" => entry is not null,
                "check-session" or "unlock" => entry?.Session != kv.DirEnt.Session,
                "lock" => entry is { Session.Length: > 0 } held && held.Session != kv.DirEnt.Session,
                _ => false,
            };
            if (fails) return true;
        }

        return false;
    }

    private static bool NamesIndex(TxnError error) => error.What.Contains(s_noIndexText, StringComparison.Ordinal);

    private static bool IsTaken(CommandType type) => type is CommandType.Kvs or CommandType.Register or CommandType.Txn;

    private static bool IsLikely(StateTables tables, string op, DirEntry request)
    {
        if (op == KvsOp.DeleteTree) return !tables.Kv.WithPrefix(request.Key).MoveNext();
        KvRow? entry = tables.Kv.Get(request.Key);
        return op switch
        {
            KvsOp.Set => IsSame(entry, request),
            KvsOp.Cas => (entry?.ModifyIndex ?? 0) != request.ModifyIndex || IsSame(entry, request),
            KvsOp.Delete => entry is null,
            KvsOp.DeleteCas => entry?.ModifyIndex != request.ModifyIndex,
            KvsOp.Lock => entry is { Session.Length: > 0 } held && (held.Session != request.Session || IsSame(entry, request)),
            KvsOp.Unlock => entry?.Session != request.Session,
            _ => false,
        };
    }

    private static bool IsSame(KvRow? entry, DirEntry request) =>
        entry is { Expiry: null } row && request.Expiry is null && row.Flags == request.Flags && row.Value.SequenceEqual(request.Value);

    private static byte[] GetKey(string node, string id)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(node);
        key.AddLower(id);
        return key.ToArray();
    }
}
