using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Applies autopilot configuration changes. Does not update the index table, because the record's own index is used.</summary>
internal static class AutopilotCommands
{
    public static readonly RaftCommand<AutopilotRequest> Command = new(
        CommandType.Autopilot, AutopilotRequestCodec.Write, AutopilotRequestCodec.Read, Apply)
    {
        Metrics = [new("fsm.autopilot")],
    };

    private static object? Apply(StateEdit edit, ulong index, AutopilotRequest request)
    {
        AutopilotConfiguration? stored = edit.Autopilot;
        bool applies = !request.Cas || (stored is not null && stored.ModifyIndex == request.Configuration.ModifyIndex);
        if (applies)
            edit.Autopilot = request.Configuration with { CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index };
        return request.Cas ? ApplyResults.Of(applies) : null;
    }
}
