using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary><c>consul services deregister</c>: deregisters one service by ID, or the services defined in files.</summary>
internal sealed class ServicesDeregisterCommand : ClientCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<string> _node;

    public ServicesDeregisterCommand()
        : base(ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _id = Flags.String("id", "The instance to remove. If it was registered without an ID, this is its name.");
        _node = Flags.String("node", "Removes the instances from this node without an agent, as \"services register -node\" added them.");
    }

    public override string Name => "services deregister";

    public override string Synopsis => "Removes service instances from an agent";

    protected override string Usage => """
        Usage: consul-fast services deregister [options] [FILE...]

          Removes instances and their checks from the agent, and so from the catalog.
          Name one with -id, or pass the files that you gave to "services register".

          An instance in the agent's own configuration returns at the next reload or
          start. Delete its definition there instead, and run "reload".
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_node is { IsSet: true, Value: "" }) return context.Fail("-node must name a node without an agent.");
        bool one = _id.Value.Length > 0;
        if (arguments.Length == 0 && !one) return context.Fail("Service deregistration requires at least one argument or -id.");
        if (arguments.Length > 0 && one) return context.Fail("Service deregistration requires arguments or -id, not both.");
        try
        {
            IReadOnlyList<ServiceDefinition> services = one
                ? [new ServiceDefinition { Id = _id.Value }]
                : ServiceFiles.Load(arguments, "deregistered", context);
            using ConsulClient? client = Connect(context);
            return client is null ? ExitCode.Error : await DeregisterAsync(services, client, context);
        }
        catch (ConfigException wrong)
        {
            return context.Fail($"Error: {wrong.Message}");
        }
    }

    private async Task<int> DeregisterAsync(IReadOnlyList<ServiceDefinition> services, ConsulClient client, CommandContext context)
    {
        ExternalNode? node = _node.IsSet ? await ExternalNode.ReadAsync(client, _node.Value) : null;
        foreach (ServiceDefinition service in services)
        {
            string id = service.Id.Length > 0 ? service.Id : service.Name;
            if (node is not null) await node.DeregisterAsync(id);
            else if ((await client.PutAsync("/v1/agent/service/deregister/" + QueryText.EscapePath(id))).Error is { } error)
            {
                // Consul also says "registering" and prints the name here. Scripts may depend on that text.
                return context.Fail($"Error registering service \"{service.Name}\": {error}");
            }

            context.Out.WriteLine($"Deregistered service: {id}");
        }

        return ExitCode.Success;
    }
}
