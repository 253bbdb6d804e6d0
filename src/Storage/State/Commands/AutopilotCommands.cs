using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies autopilot configuration changes. Does not update the index table, because the record's own index is used.</summary>
internal static class AutopilotCommands
{
    public static readonly SnapshotTable<AutopilotConfiguration> Table = new(
        new SnapshotRecord<AutopilotConfiguration>(
            CommandType.Autopilot, "autopilot configuration", AutopilotConfigurationCodec.Write, AutopilotConfigurationCodec.Read,
            static (edit, record) => { edit.Autopilot = record; }),
        ("configuration of autopilot", "configurations of autopilot"), GetRows,
        static (writer, _, row) => AutopilotConfigurationCodec.Write(writer, row));

    public static readonly RaftCommand<AutopilotRequest> Command = new(
        CommandType.Autopilot, AutopilotRequestCodec.Write, AutopilotRequestCodec.Read, Apply)
    {
        Metrics = [new("fsm.autopilot")],
    };

    /// <summary>Returns the configuration, if there is one, under the empty key.</summary>
    private static ByteMap<AutopilotConfiguration> GetRows(StateTables tables)
    {
        var rows = new ByteMapEdit<AutopilotConfiguration>(ByteMap<AutopilotConfiguration>.Empty);
        if (tables.Autopilot is { } configuration) rows.Set([], configuration);
        return rows.Freeze();
    }

    private static object? Apply(StateEdit edit, ulong index, AutopilotRequest request)
    {
        AutopilotConfiguration? stored = edit.Autopilot;
        bool applies = !request.Cas || (stored is not null && stored.ModifyIndex == request.Configuration.ModifyIndex);
        if (applies)
            edit.Autopilot = request.Configuration with { CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index };
        return request.Cas ? ApplyResults.From(applies) : null;
    }
}
