using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// <c>consul maint</c>: enables or disables maintenance mode for the node or a service, or lists what is in maintenance mode.
/// </summary>
internal sealed class MaintCommand : ClientCommand
{
    private const string NodeCheck = "_node_maintenance";
    private const string ServiceCheckPrefix = "_service_maintenance:";

    private readonly Flag<bool> _disable;
    private readonly Flag<bool> _enable;
    private readonly Flag<string> _reason;
    private readonly Flag<string> _service;

    public MaintCommand()
        : base(ClientFlagSets.Client)
    {
        _disable = Flags.Bool("disable", "Ends the maintenance.");
        _enable = Flags.Bool("enable", "Starts the maintenance.");
        _reason = Flags.String("reason", "A note for other operators, which -enable stores in the check.");
        _service = Flags.String("service", "The ID of the instance to change, instead of the whole node.");
    }

    public override string Name => "maint";

    public override string Synopsis => "Takes a node or an instance out of service, or back in";

    protected override StrayArguments StrayArguments => _enable.Value || _disable.Value ? StrayArguments.Reject : StrayArguments.Warn;

    protected override string[] TextFlags => [_reason.Name];

    protected override string Usage => """
        Usage: consul-fast maint [options]

          Maintenance adds a critical check to the agent's node, or to one of its
          service instances. DNS and queries for passing instances then omit the
          affected instances. The check outlasts restarts, until you pass -disable.

          Without -enable or -disable, it lists what is in maintenance on the agent.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        bool change = _enable.Value || _disable.Value;
        if (_enable.Value && _disable.Value) return context.Fail("Only one of -enable or -disable may be provided");
        if (!_enable.Value && _reason.Value.Length > 0) return context.Fail("Reason may only be provided with -enable");
        if (!change && _service.Value.Length > 0) return context.Fail("Service requires either -enable or -disable");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        return change ? await SwitchAsync(client, context) : await ListAsync(client, context);
    }

    private async Task<int> SwitchAsync(ConsulClient client, CommandContext context)
    {
        bool ofService = _service.Value.Length > 0;
        var query = new QueryText().Add("enable", _enable.Value ? "true" : "false").AddIf(_enable.Value, "reason", _reason.Value);
        Reply reply = await client.PutAsync(
            ofService ? "/v1/agent/service/maintenance/" + QueryText.EscapePath(_service.Value) : "/v1/agent/maintenance", query);
        string doing = _enable.Value ? "enabling" : "disabling";
        if (reply.Error is not null) return context.Fail($"Error {doing} {(ofService ? "service" : "node")} maintenance: {reply.Error}");
        string done = _enable.Value ? "enabled" : "disabled";
        context.Out.WriteLine(ofService
            ? $"Service maintenance is now {done} for {GoText.Quote(_service.Value)}"
            : $"Node maintenance is now {done}");
        return ExitCode.Success;
    }

    private static async Task<int> ListAsync(ConsulClient client, CommandContext context)
    {
        Reply self = await client.GetAsync("/v1/agent/self");
        if (!self.TryRead(static agent => agent.Field("Config").Text("NodeName"), out string? node, out string error))
            return context.Fail($"Error querying Consul agent: {error}");
        Reply reply = await client.GetAsync("/v1/agent/checks");
        if (!reply.TryRead(checks => ReadReasons(checks, node), out string[]? reasons, out error))
        {
            return context.Fail($"Error getting checks: {error}");
        }

        foreach (string reason in reasons) context.Out.WriteLine(reason);
        return ExitCode.Success;
    }

    /// <summary>Returns one paragraph for each node or service in maintenance mode.</summary>
    private static string[] ReadReasons(JsonElement checks, string node)
    {
        List<string> reasons = [];
        foreach (JsonProperty check in checks.Members())
        {
            string id = check.Value.Text("CheckID");
            string reason = TerminalText.Escape(check.Value.Text("Notes"));
            if (id == NodeCheck) reasons.Add($"Node:\n  Name:   {node}\n  Reason: {reason}\n");
            else if (id.StartsWith(ServiceCheckPrefix, StringComparison.Ordinal))
            {
                reasons.Add($"Service:\n  ID:     {TerminalText.Escape(check.Value.Text("ServiceID"))}\n  Reason: {reason}\n");
            }
        }

        return [.. reasons];
    }
}
