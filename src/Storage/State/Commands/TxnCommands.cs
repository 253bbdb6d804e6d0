using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Applies transactions: all operations run in order, all errors are collected, and any error rolls everything back.</summary>
internal static class TxnCommands
{
    public static readonly RaftCommand<TxnRequest> Command = new(
        CommandType.Txn, TxnRequestCodec.Write, TxnRequestCodec.Read,
        static (edit, index, request) => Apply(edit, index, request.Ops, isLogged: true))
    {
        Metrics = [new("fsm.txn")],
        IsLikelyUnchanged = UnchangedCommands.IsLikely,
    };

    /// <param name="isLogged">Whether the transaction comes from the log, so that its verbs are limited by the state level.</param>
    public static TxnResponse Apply(StateEdit edit, ulong index, IReadOnlyList<TxnOp> ops, bool isLogged)
    {
        StateEdit.Savepoint savepoint = edit.Save();
        var results = new List<TxnResult>(ops.Count);
        List<TxnError>? errors = null;
        for (int i = 0; i < ops.Count; i++)
        {
            string? error = (isLogged ? CheckLevel(edit, ops[i]) : null) ?? Apply(edit, index, ops[i], results);
            if (error is not null) (errors ??= []).Add(new TxnError(i, error));
        }

        if (errors is null) return new TxnResponse(results, null);
        edit.Rollback(savepoint);
        return new TxnResponse(null, errors);
    }

    /// <summary>A Consul 1.10 leader logs a verb that it does not know, and its state machine then rejects the transaction.</summary>
    private static string? CheckLevel(StateEdit edit, TxnOp op) =>
        op.Kv is { Verb: KvsOp.GetOrEmpty } kv && !edit.Rules.AllowsGetOrEmpty
        && SystemMetadataCommands.GetLevel(edit) < TxnRequest.GetOrEmptyFeature.Level
            ? TxnKv.FormatUnknownVerb(kv.Verb) : null;

    private static string? Apply(StateEdit edit, ulong index, TxnOp op, List<TxnResult> results) => op switch
    {
        { Kv: { } kv } => TxnKv.Apply(edit, index, kv, results),
        { PeerName.Length: > 0 } => ImportCommands.Apply(edit, index, op, results),
        { Node: { } node } => TxnCatalog.Apply(edit, index, node, results),
        { Service: { } service } => TxnCatalog.Apply(edit, index, service, results),
        { Check: { } check } => TxnCatalog.Apply(edit, index, check, results),
        { Session: { } session } => Apply(edit, index, session),
        { Intention: { } intention } => LegacyIntentions.Apply(edit, index, intention),
        _ => "no operation specified",
    };

    private static string? Apply(StateEdit edit, ulong index, TxnSessionOp op)
    {
        if (op.Verb != TxnVerbs.Delete) return $"failed to delete session: unknown Session verb {GoText.Quote(op.Verb)}";
        if (UuidText.Check(op.Session.Id) is { } malformed)
            return $"failed to delete session: failed deleting session: failed to build primary index: {malformed}";
        return SessionWriter.RemoveRow(edit, index, op.Session.Id) ? null : "failed to delete session: failed deleting session: not found";
    }
}
