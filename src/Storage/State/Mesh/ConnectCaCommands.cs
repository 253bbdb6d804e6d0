using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies Connect CA commands: roots, configuration and the built-in provider's state.</summary>
internal static class ConnectCaCommands
{
    /// <summary>Roots by ID.</summary>
    public static readonly SavedTable<CARoot> Roots = new(
        CommandType.ConnectCa, ("CA root", "CA roots"), CARootCodec.Write, CARootCodec.Read, Restore, static (_, root) => root.Id,
        isSecret: true);

    /// <summary>Provider states by ID.</summary>
    public static readonly SavedTable<CAConsulProviderState> ProviderStates = new(
        CommandType.ConnectCaProviderState, ("CA provider state", "CA provider states"), CAConsulProviderStateCodec.Write,
        CAConsulProviderStateCodec.Read, Restore, static (_, state) => state.Id, isSecret: true);

    /// <summary>One record, under the empty key.</summary>
    public static readonly SavedTable<CAConfiguration> Configuration = new(
        new SnapshotRecord<CAConfiguration>(
            CommandType.ConnectCaConfig, "CA configuration", CAConfigurationCodec.Write, CAConfigurationCodec.Read, Restore),
        ("CA configuration", "CA configurations"), static (writer, _, row) => CAConfigurationCodec.Write(writer, row), isSecret: true);

    public static readonly RaftCommand<CARequest> Command = new(
        CommandType.ConnectCa, CARequestCodec.Write, CARequestCodec.Read, Apply)
    {
        Metrics = ApplyMetric.PerOperation(
            "fsm.ca", CARequest.SetConfig, CARequest.SetRoots, CARequest.SetRootsAndConfig, CARequest.SetProviderState,
            CARequest.DeleteProviderState, CARequest.IncrementSerial),
    };

    public static void Restore(StateEdit edit, CARoot root)
    {
        edit.Set(Roots, RowKey.FromText(root.Id), root);
        edit.RaiseIndex(IndexNames.CaRoots, root.ModifyIndex);
    }

    public static void Restore(StateEdit edit, CAConsulProviderState state)
    {
        edit.Set(ProviderStates, RowKey.FromText(state.Id), state);
        edit.RaiseIndex(IndexNames.CaProvider, state.ModifyIndex);
    }

    /// <summary>Restores the CA configuration, ignoring the blank record that old servers wrote when there was none.</summary>
    public static void Restore(StateEdit edit, CAConfiguration configuration)
    {
        if (configuration.Provider.Length > 0) edit.Set(Configuration, [], configuration);
    }

    private static object? Apply(StateEdit edit, ulong index, CARequest request)
    {
        if (!HasRequiredFields(request)) return RaftCommand.Malformed;
        edit.Operation = request.Op;
        return request.Op switch
        {
            CARequest.SetConfig when request.Configuration!.ModifyIndex == 0 => SetConfiguration(edit, index, request.Configuration),
            CARequest.SetConfig => SwapConfiguration(edit, index, request.Configuration!),
            CARequest.SetRoots => SetRoots(edit, index, request),
            // The roots update is not rolled back if the configuration is rejected.
            CARequest.SetRootsAndConfig => SetRoots(edit, index, request) is var set
                && (set is true || (set is false && edit.Rules.IgnoresStaleRoots))
                ? SwapConfiguration(edit, index, request.Configuration!)
                : set,
            CARequest.SetProviderState => SetProviderState(edit, index, request.ProviderState!),
            CARequest.DeleteProviderState => DeleteProviderState(edit, index, request.ProviderState!.Id),
            CARequest.IncrementSerial => IncrementSerial(edit),
            _ => new ApplyError($"Invalid CA operation '{request.Op}'"),
        };
    }

    private static bool HasRequiredFields(CARequest request) => request.Op switch
    {
        CARequest.SetConfig or CARequest.SetRootsAndConfig => request.Configuration is not null,
        CARequest.SetProviderState or CARequest.DeleteProviderState => request.ProviderState is not null,
        _ => true,
    };

    private static object? SetConfiguration(StateEdit edit, ulong index, CAConfiguration configuration)
    {
        CAConfiguration? stored = edit.Get(Configuration, []);
        edit.Set(Configuration, [], configuration with
        {
            ClusterId = configuration.ClusterId.Length == 0 && stored is not null ? stored.ClusterId : configuration.ClusterId,
            CreateIndex = stored?.CreateIndex ?? index,
            ModifyIndex = index,
        });
        return null;
    }

    private static object SwapConfiguration(StateEdit edit, ulong index, CAConfiguration configuration)
    {
        if ((edit.Get(Configuration, [])?.ModifyIndex ?? 0) != configuration.ModifyIndex)
            return new ApplyError("ModifyIndex did not match existing");
        SetConfiguration(edit, index, configuration);
        return ApplyResults.From(true);
    }

    private static object SetRoots(StateEdit edit, ulong index, CARequest request)
    {
        IReadOnlyList<CARoot> roots = request.Roots ?? [];
        if (roots.Count(static root => root.Active) != 1) return new ApplyError("there must be exactly one active CA");
        if (edit.IndexOf(IndexNames.CaRoots) != request.Index) return ApplyResults.From(false);
        if (roots.Any(static root => root.Id.Length == 0)) return new ApplyError("Missing CA Root ID");
        CARoot[] written =
        [
            .. from root in roots
               let stored = edit.Get(Roots, RowKey.FromText(root.Id))
               select root with { CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index },
        ];
        edit.RemoveRange(Roots, []);
        // If an ID appears twice, the later root wins.
        foreach (CARoot root in written) edit.Set(Roots, RowKey.FromText(root.Id), root);
        edit.SetIndex(IndexNames.CaRoots, index);
        return ApplyResults.From(true);
    }

    private static object SetProviderState(StateEdit edit, ulong index, CAConsulProviderState state)
    {
        if (state.Id.Length == 0) return new ApplyError("failed updating built-in CA state: object missing primary index");
        byte[] key = RowKey.FromText(state.Id);
        ulong createIndex = edit.Get(ProviderStates, key)?.CreateIndex ?? index;
        edit.Set(ProviderStates, key, state with { CreateIndex = createIndex, ModifyIndex = index });
        edit.SetIndex(IndexNames.CaProvider, index);
        return ApplyResults.From(true);
    }

    private static object DeleteProviderState(StateEdit edit, ulong index, string id)
    {
        if (edit.Remove(ProviderStates, RowKey.FromText(id))) edit.SetIndex(IndexNames.CaProvider, index);
        return ApplyResults.From(true);
    }

    /// <summary>
    /// Allocates the next certificate serial number. Starts from the provider state's index, which old servers used as the serial number.
    /// </summary>
    private static ulong IncrementSerial(StateEdit edit)
    {
        ulong next = (edit.FindIndex(IndexNames.CaSerial) ?? edit.IndexOf(IndexNames.CaProvider)) + 1;
        edit.SetIndex(IndexNames.CaSerial, next);
        return next;
    }
}
