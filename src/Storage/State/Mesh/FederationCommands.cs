using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Commands for the federation states of datacenters.</summary>
internal static class FederationCommands
{
    /// <summary>By datacenter.</summary>
    public static readonly SavedTable<FederationState> Table = new(
        new SnapshotRecord<FederationStateRequest>(
            CommandType.FederationState, "federation states", FederationStateRequestCodec.Write, FederationStateRequestCodec.Read, Restore),
        ("federation state", "federation states"),
        static (writer, _, state) => FederationStateRequestCodec.Write(writer, new() { Op = FederationStateRequest.Upsert, State = state }),
        static (_, state) => state.Datacenter);

    public static readonly RaftCommand<FederationStateRequest> Command =
        new(CommandType.FederationState, FederationStateRequestCodec.Write, FederationStateRequestCodec.Read, Apply);

    /// <summary>Restores a federation state, which snapshots store in the form of a request.</summary>
    public static void Restore(StateEdit edit, FederationStateRequest record)
    {
        if (record.State is not { } state) return;
        edit.Set(Table, RowKey.FromName(state.Datacenter), state);
        edit.RaiseIndex(IndexNames.FederationStates, state.ModifyIndex);
    }

    private static object? Apply(StateEdit edit, ulong index, FederationStateRequest request)
    {
        if (request.Op is not (FederationStateRequest.Upsert or FederationStateRequest.Delete))
            return new ApplyError($"invalid federation state operation type: {request.Op}");
        if (request.State is not { } state) return RaftCommand.Malformed;
        if (request.Op == FederationStateRequest.Upsert) return Set(edit, index, state);
        if (edit.Remove(Table, RowKey.FromName(state.Datacenter))) edit.SetIndex(IndexNames.FederationStates, index);
        return null;
    }

    private static object Set(StateEdit edit, ulong index, FederationState state)
    {
        if (state.Datacenter.Length == 0) return new ApplyError("missing datacenter on federation state");
        byte[] key = RowKey.FromName(state.Datacenter);
        edit.Set(Table, key, state with
        {
            CreateIndex = edit.Get(Table, key)?.CreateIndex ?? index,
            ModifyIndex = index,
            // Zero means the write originated in this datacenter; replicated states carry the primary's index.
            PrimaryModifyIndex = state.PrimaryModifyIndex == 0 ? index : state.PrimaryModifyIndex,
        });
        edit.SetIndex(IndexNames.FederationStates, index);
        return ApplyResults.From(true);
    }
}
