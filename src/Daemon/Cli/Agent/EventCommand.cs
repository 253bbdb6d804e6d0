using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul event</c>: fires a user event.</summary>
internal sealed class EventCommand : ClientCommand
{
    private readonly Flag<string> _name;
    private readonly EventFilters _filters;

    public EventCommand()
        : base(ClientFlagSets.Client)
    {
        _name = Flags.String("name", "The name by which watches select the event. Required.");
        _filters = new EventFilters(Flags);
    }

    public override string Name => "event";

    public override string Synopsis => "Broadcasts a user event to the agents";

    protected override string Usage => """
        Usage: consul-fast event [options] [payload]

          Sends a user event to the agents in a datacenter. An event has a name and an
          optional payload. Regular expressions can filter the recipients by node name,
          service and tag.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_name.Value.Length == 0) return FailWithHelp(context, "Event name must be specified");
        if (_filters.Validate() is { } problem) return context.Fail(problem);
        if (arguments.Length > 1) return FailWithHelp(context, "Too many command line arguments.");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply self = await client.GetAsync("/v1/agent/self");
        if (!self.TryRead(static agent => agent.Field("Config").Text("NodeName"), out _, out string error))
            return context.Fail($"Error querying Consul agent: {error}");
        using var payload = new ByteArrayContent(arguments.Length == 0 ? [] : Encoding.UTF8.GetBytes(arguments[0]));
        Reply reply = await client.PutAsync("/v1/event/fire/" + QueryText.EscapePath(_name.Value), _filters.ToQuery(), payload);
        if (!reply.TryRead(static fired => fired.Text("ID"), out string? id, out error))
            return context.Fail($"Error firing event: {error}");
        context.Out.WriteLine($"Event ID: {id}");
        return ExitCode.Success;
    }
}
