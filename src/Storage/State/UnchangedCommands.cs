using System.Globalization;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Answers commands that would change nothing, so that they need no place in the log: keys written again as they are, locks that
/// somebody else holds, registrations that are repeated.
/// </summary>
/// <remarks>
/// The caller cannot tell. (1) The answer is made by the code that applies the log, on a state that the leader has published, and only
/// counts when no table changed: applied at this place the command would have given the same answer, moved no index, woken nobody and
/// left the same state. An answer that names the index of the command itself is left to the log. (2) The result is linearizable and
/// ordered: the caller must read the state after the command has arrived, while no earlier proposal is pending, and then confirm
/// its leadership with a quorum.
/// </remarks>
public static class UnchangedCommands
{
    /// <summary>Stands for the index that the command would have had: no log ever gets there, so it shows in an answer.</summary>
    private const ulong NoIndex = ulong.MaxValue;

    private static readonly string s_noIndexText = NoIndex.ToString(CultureInfo.InvariantCulture);

    /// <summary>Applies a command to a state that nobody sees.</summary>
    /// <param name="result">As the state machine would give it.</param>
    /// <returns>False when it changes something, or has to be left to the log for another reason.</returns>
    public static bool TryAnswer(ClusterState state, ReadOnlySpan<byte> command, out object? result)
    {
        ArgumentNullException.ThrowIfNull(state);
        result = null;
        if (command.IsEmpty || !IsTaken(RaftCommands.TypeOf(command))) return false;
        var edit = new StateEdit(state.Tables);
        object? answer;
        try
        {
            answer = RaftCommands.Apply(edit, NoIndex, command);
        }
        catch (FatalApplyException)
        {
            // The log tells what is wrong with it.
            return false;
        }

        if (edit.Changes.Count > 0 || edit.LockDelays.Count > 0 || edit.Freeze() != state.Tables) return false;
        if (answer is TxnResponse { Errors: { } errors } && errors.Any(NamesIndex)) return false;
        result = answer;
        return true;
    }

    /// <summary>A quick look whether it is worth trying: most writes change something, and must not pay for those that do not.</summary>
    public static bool IsLikely(ClusterState state, KvsRequest request)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(request);
        return IsLikely(state.Tables, request.Op, request.DirEnt);
    }

    /// <summary>The same for a registration: only one that is all there.</summary>
    public static bool IsLikely(ClusterState state, RegisterRequest request)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(request);
        if (state.FindNode(request.Node) is not { } node || node.Address != request.Address) return false;
        if (request.Service is { } service)
        {
            NodeService? known = state.Tables.Services.Get(KeyOf(request.Node, service.Id));
            if (known?.Service != service.Service || known.Port != service.Port || known.Address != service.Address) return false;
        }

        foreach (HealthCheck? check in (ReadOnlySpan<HealthCheck?>)[request.Check, .. request.Checks ?? []])
        {
            if (check is null) continue;
            HealthCheck? known = state.Tables.Checks.Get(KeyOf(request.Node, check.CheckId));
            if (known is null || known.Status != check.Status || known.Output != check.Output) return false;
        }

        return true;
    }

    /// <summary>The same for a transaction: one that has to fail, because a condition in it does not hold.</summary>
    public static bool IsLikely(ClusterState state, TxnRequest request)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(request);
        foreach (TxnOp op in request.Ops)
        {
            if (op.Kv is not { } kv) continue;
            DirEntry? entry = state.Tables.Kv.Get(kv.DirEnt.Key);
            bool fails = kv.Verb switch
            {
                "cas" => (entry?.ModifyIndex ?? 0) != kv.DirEnt.ModifyIndex,
                "check-index" => entry?.ModifyIndex != kv.DirEnt.ModifyIndex,
                "check-not-exists" => entry is not null,
                "check-session" or "unlock" => entry?.Session != kv.DirEnt.Session,
                "lock" => entry is { Session.Length: > 0 } && entry.Session != kv.DirEnt.Session,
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
        DirEntry? entry = tables.Kv.Get(request.Key);
        return op switch
        {
            KvsOp.Set => entry is not null && IsSame(entry, request),
            KvsOp.Cas => (entry?.ModifyIndex ?? 0) != request.ModifyIndex || (entry is not null && IsSame(entry, request)),
            KvsOp.Delete => entry is null,
            KvsOp.DeleteCas => entry is null || entry.ModifyIndex != request.ModifyIndex,
            KvsOp.Lock => entry is { Session.Length: > 0 } && (entry.Session != request.Session || IsSame(entry, request)),
            KvsOp.Unlock => entry is null || entry.Session != request.Session,
            _ => false,
        };
    }

    private static bool IsSame(DirEntry entry, DirEntry request) =>
        entry.Flags == request.Flags && entry.Value.AsSpan().SequenceEqual(request.Value);

    private static byte[] KeyOf(string node, string id)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(node);
        key.AddLower(id);
        return key.ToArray();
    }
}
