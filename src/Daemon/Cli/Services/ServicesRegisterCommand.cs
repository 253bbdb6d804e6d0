using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary><c>consul services register</c>: registers one service from flags, or the services defined in files.</summary>
internal sealed class ServicesRegisterCommand : ClientCommand
{
    private readonly Flag<string> _address;
    private readonly Flag<string> _id;
    private readonly Flag<string> _kind;
    private readonly Flag<SortedDictionary<string, string>> _meta;
    private readonly Flag<string> _name;
    private readonly Flag<string> _node;
    private readonly Flag<SortedDictionary<string, string>> _nodeMeta;
    private readonly Flag<long> _port;
    private readonly Flag<string> _socket;
    private readonly Flag<SortedDictionary<string, string>> _taggedAddresses;
    private readonly Flag<List<string>> _tags;

    public ServicesRegisterCommand()
        : base(ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _address = Flags.String("address", "The IP address or host name at which clients reach the instance, if it is not the node's.");
        _id = Flags.String("id",
            "Distinguishes the instance from others on this agent, and replaces one with the same ID. The default is the name.");
        _kind = Flags.String("kind", "Marks the instance as a part of the mesh, such as mesh-gateway. Omit it for an application.");
        _meta = Flags.Map("meta", "Stores this `key=value` with the instance. Repeat it for several pairs.");
        _name = Flags.String("name", "The name by which clients find the service. Required without files.");
        _node = Flags.String("node", "Registers the instances in the catalog, on this node without an agent. A new node is created.");
        _nodeMeta = Flags.Map("node-meta",
            "With -node, stores this `key=value` with the node. Repeat it for several pairs. Unless you set that key, a new node "
            + "also gets external-node=true, by which external checks select nodes by default.");
        _port = Flags.Int("port", "The port on which the instance listens.");
        _socket = Flags.String("socket", "The Unix socket on which the instance listens, instead of an address and port.");
        _taggedAddresses = Flags.Map("tagged-address",
            "A further address as `key=host:port`, such as wan=198.51.100.7:443. Repeat it for several.");
        _tags = Flags.Strings("tag", "A label by which queries can select the instance. Repeat it for several.");
    }

    public override string Name => "services register";

    public override string Synopsis => "Adds service instances to an agent";

    protected override string Usage => """
        Usage: consul-fast services register [options] [FILE...]

          Adds instances to the agent, which retains them across restarts and syncs them
          to the catalog. Describe one instance with -name and further flags, or pass
          HCL or JSON files with "service" blocks, as in the agent's configuration. Only
          files can define checks and sidecars.

          With -node, the instances belong to a node without an agent, such as a managed
          database. An agent that enables external_checks runs their checks.

              $ consul-fast services register -node=managed-db postgres.hcl
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (!TryReadAddresses(out SortedMap<ServiceAddress> addresses, out string error))
        {
            return context.Fail($"Invalid Tagged Address: {error}");
        }

        if (_node is { IsSet: true, Value: "" }) return context.Fail("-node must name a node without an agent.");
        if (_nodeMeta.IsSet && !_node.IsSet) return context.Fail("-node-meta requires -node.");
        bool flags = _name.Value.Length > 0;
        string[] specified = [.. Flags.All
            .Where(static flag => flag is { IsSet: true, Shared: false, Name: not ("namespace" or "name" or "node" or "node-meta") })
            .Select(static flag => "-" + flag.Name)];
        if (arguments.Length == 0 && !flags)
        {
            return context.Fail(specified.Length == 0 ? "Service registration requires at least one argument or flags."
                : $"Service registration requires -name in addition to {string.Join(", ", specified)}.");
        }

        if (arguments.Length > 0 && flags) return context.Fail("Service registration requires arguments or -id, not both.");
        if (arguments.Length > 0 && specified.Length > 0)
        {
            return context.Fail($"Service registration requires arguments or flags, not both: {string.Join(", ", specified)}");
        }

        try
        {
            IReadOnlyList<ServiceDefinition> services =
                flags ? [FromFlags(addresses)] : ServiceFiles.Load(arguments, "registered", context);
            using ConsulClient? client = Connect(context);
            if (client is null) return ExitCode.Error;
            if (!_node.IsSet) return await RegisterAsync(services, client, context);
            ExternalNode node = await ExternalNode.ReadAsync(client, _node.Value);
            await node.RegisterAsync(
                services, SortedMap<string>.Create(_nodeMeta.Value), name => ReportRegistered(name, context),
                warning => context.Error.WriteLine($"Warning: {warning}"));
            return ExitCode.Success;
        }
        catch (ConfigException wrong)
        {
            return context.Fail($"Error: {wrong.Message}");
        }
    }

    private static async Task<int> RegisterAsync(IReadOnlyList<ServiceDefinition> services, ConsulClient client, CommandContext context)
    {
        foreach (ServiceDefinition service in services)
        {
            using var body = new ByteArrayContent(Encode(service));
            Reply reply = await client.PutAsync("/v1/agent/service/register", body: body);
            if (reply.Error is not null) return context.Fail($"Error registering service \"{service.Name}\": {reply.Error}");
            ReportRegistered(service.Name, context);
        }

        return ExitCode.Success;
    }

    private static void ReportRegistered(string name, CommandContext context) => context.Out.WriteLine($"Registered service: {name}");

    private static byte[] Encode(ServiceDefinition service) =>
        JsonBytes.Encode(json => RecordJson.Write(json, AgentServiceRegistration.From(service)));

    private ServiceDefinition FromFlags(SortedMap<ServiceAddress> addresses) => new()
    {
        Kind = _kind.Value,
        Id = _id.Value,
        Name = _name.Value,
        Tags = _tags.Value,
        Address = _address.Value,
        Port = _port.Value,
        SocketPath = _socket.Value,
        TaggedAddresses = addresses,
        Meta = SortedMap<string>.Create(_meta.Value),
    };

    private bool TryReadAddresses(out SortedMap<ServiceAddress> addresses, out string error)
    {
        var read = new List<KeyValuePair<string, ServiceAddress>>();
        addresses = SortedMap<ServiceAddress>.Empty;
        error = "";
        foreach ((string tag, string value) in _taggedAddresses.Value)
        {
            int colon = value.LastIndexOf(':');
            string port = value[(colon + 1)..];
            if (colon < 0) error = $"address {value}: missing port in address";
            else if (!int.TryParse(port, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number))
            {
                error = $"strconv.Atoi: parsing \"{port}\": invalid syntax";
            }
            else read.Add(new(tag, new ServiceAddress(value[..colon].Trim('[', ']'), number)));
            if (error.Length > 0) return false;
        }

        addresses = SortedMap<ServiceAddress>.Create(read);
        return true;
    }
}
