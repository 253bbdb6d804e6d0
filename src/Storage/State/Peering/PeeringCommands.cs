using Consul.Fast.Consensus;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies the commands that write peerings and their trust bundles. A command that fails changes nothing.</summary>
internal static class PeeringCommands
{
    public static readonly IReadOnlyList<RaftCommand> All =
    [
        Declare<PeeringWriteRequest>(CommandType.PeeringWrite, PeeringRequestProtobuf.Write, PeeringRequestProtobuf.ReadWrite, Write),
        Declare<PeeringDeleteRequest>(CommandType.PeeringDelete, PeeringRequestProtobuf.Write, PeeringRequestProtobuf.ReadDelete, Delete),
        Declare<PeeringTerminateRequest>(
            CommandType.PeeringTerminate, PeeringRequestProtobuf.Write, PeeringRequestProtobuf.ReadTerminate, Terminate),
        Declare<TrustBundleWriteRequest>(
            CommandType.TrustBundleWrite, PeeringRequestProtobuf.Write, PeeringRequestProtobuf.ReadBundleWrite, WriteBundle),
        Declare<TrustBundleDeleteRequest>(
            CommandType.TrustBundleDelete, PeeringRequestProtobuf.Write, PeeringRequestProtobuf.ReadBundleDelete, DeleteBundle),
        Declare<PeeringSecretsRequest>(
            CommandType.PeeringSecrets, PeeringRequestProtobuf.Write, PeeringRequestProtobuf.ReadSecrets,
            static (edit, _, request) => PeeringSecretsWriter.Write(edit, request)),
    ];

    /// <param name="apply">Returns the error, or null.</param>
    private static RaftCommand<T> Declare<T>(
        CommandType type, ProtobufParts.PartWriter<T> write, ProtobufParts.PartReader<T> read, Func<StateEdit, ulong, T, string?> apply)
        where T : class, ICommandRequest =>
        new(type, (writer, request) => writer.WriteRaw(PeeringTables.Encode(writer, request, write)), (edit, index, body) =>
        {
            var reader = new ProtobufReader(body);
            T request = read(ref reader);
            if (reader.Failed) return RaftCommand.Malformed;
            StateEdit.Savepoint savepoint = edit.Save();
            if (apply(edit, index, request) is not { } error) return null;
            edit.Rollback(savepoint);
            return new ApplyError(error);
        });

    private static string? Write(StateEdit edit, ulong index, PeeringWriteRequest request)
    {
        ClusterPeering peering = request.Peering;
        ClusterPeering? stored = PeeringTables.FindByName(edit, peering.Name);
        if ((Check(peering) ?? (stored is null ? CheckNew(edit, peering) : CheckChange(stored, peering))) is { } error) return error;
        if (stored?.State == PeeringState.Deleting) return peering.IsActive ? PeeringErrors.MarkedForDeletion : null;
        if (stored?.State == PeeringState.Terminated && peering.State == PeeringState.Terminated) return null;
        Store(edit, peering with
        {
            State = peering.State == PeeringState.Undefined ? stored?.State ?? PeeringState.Pending : peering.State,
            Remote = peering.Remote is { IsEmpty: false } ? peering.Remote : stored?.Remote ?? peering.Remote,
            CreateIndex = stored?.CreateIndex ?? index,
            ModifyIndex = index,
        });
        return request.Secrets is { } secrets ? PeeringSecretsWriter.Write(edit, secrets) : null;
    }

    private static string? Check(ClusterPeering peering) => peering switch
    {
        { Id: "" } => "Missing Peering ID",
        { Name: "" } => "Missing Peering Name",
        { State: PeeringState.Deleting, DeletedAt: null } => "Missing deletion time for peering in deleting state",
        { State: not PeeringState.Deleting, DeletedAt: not null } =>
            $"Unexpected state for peering with deletion time: {peering.State.ToString().ToUpperInvariant()}",
        _ => UuidText.Check(peering.Id) is { } malformed ? $"invalid peering ID {GoText.Quote(peering.Id)}: {malformed}" : null,
    };

    private static string? CheckNew(StateEdit edit, ClusterPeering peering)
    {
        if (PeeringTables.FindById(edit, peering.Id) is { } other)
            return $"A peering already exists with the ID {GoText.Quote(other.Id)} and a different name {GoText.Quote(other.Name)}";
        return peering.IsActive ? null : "cannot create a new peering marked for deletion";
    }

    private static string? CheckChange(ClusterPeering stored, ClusterPeering peering)
    {
        if (stored.IsDialer != peering.IsDialer)
            return $"Cannot switch peering dialing mode from {(stored.IsDialer ? "true to false" : "false to true")}";
        return stored.Id == peering.Id ? null
            : $"A peering already exists with the name {GoText.Quote(stored.Name)} and a different ID {GoText.Quote(stored.Id)}";
    }

    private static string? Terminate(StateEdit edit, ulong index, PeeringTerminateRequest request)
    {
        if (PeeringTables.FindById(edit, request.Id) is { } peering && (peering.IsActive || edit.Rules.TerminatesDeletedPeerings))
            Store(edit, peering with { State = PeeringState.Terminated, ModifyIndex = index });
        return null;
    }

    /// <summary>The leader removes the imports first, in batches. Any rest goes here, so that a new peering inherits nothing.</summary>
    private static string? Delete(StateEdit edit, ulong index, PeeringDeleteRequest request)
    {
        if (PeeringTables.FindByName(edit, request.Name) is not { } peering) return null;
        if (peering.IsActive) return "cannot delete a peering without first marking for deletion";
        ImportCommands.RemoveAll(edit, index, peering.Name);
        DeleteBundle(edit, index, new TrustBundleDeleteRequest(peering.Name));
        edit.Remove(PeeringTables.Secrets, RowKey.FromName(peering.Id));
        edit.Remove(PeeringTables.Peerings, RowKey.FromName(peering.Id));
        edit.Remove(PeeringTables.ByName, RowKey.FromName(peering.Name));
        edit.SetIndex(IndexNames.Peerings, index);
        return null;
    }

    private static string? WriteBundle(StateEdit edit, ulong index, TrustBundleWriteRequest request)
    {
        PeeringTrustBundle bundle = request.Bundle;
        if (PeeringTables.FindByName(edit, bundle.PeerName) is not { } peering)
            return $"cannot write peering trust bundle for unknown peering {GoText.Quote(bundle.PeerName)}";
        if (peering.State == PeeringState.Deleting) return PeeringErrors.MarkedForDeletion;
        PeeringTables.Store(edit, peering with { PeerCaPems = bundle.RootPems, ModifyIndex = index });
        ulong created = edit.Get(PeeringTables.TrustBundles, RowKey.FromName(bundle.PeerName))?.CreateIndex ?? index;
        PeeringTables.Store(edit, bundle with { CreateIndex = created, ModifyIndex = index });
        return null;
    }

    private static string? DeleteBundle(StateEdit edit, ulong index, TrustBundleDeleteRequest request)
    {
        if (edit.Remove(PeeringTables.TrustBundles, RowKey.FromName(request.Name))) edit.SetIndex(IndexNames.TrustBundles, index);
        return null;
    }

    private static void Store(StateEdit edit, ClusterPeering peering)
    {
        PeeringTables.Store(edit, peering);
        if (!peering.IsActive) edit.Remove(PeeringTables.Secrets, RowKey.FromName(peering.Id));
    }
}
