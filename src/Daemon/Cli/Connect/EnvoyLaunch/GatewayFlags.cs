using System.Globalization;
using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Templates;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Names;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Connect.EnvoyLaunch;

/// <summary>The flags of <c>connect envoy</c> that select or register a gateway. Methods throw <see cref="CommandException"/>.</summary>
internal sealed class GatewayFlags
{
    private const int DefaultPort = 8443;

    private readonly InterfaceSnapshot _interfaces = new(new HostNetworkInterfaces());
    private readonly Flag<string> _gateway;
    private readonly Flag<bool> _meshGateway;
    private readonly Flag<bool> _register;
    private readonly Flag<string> _service;
    private readonly Flag<ServiceAddress> _lan;
    private readonly Flag<ServiceAddress> _wan;
    private readonly Flag<Dictionary<string, ServiceAddress>> _binds;
    private readonly Flag<bool> _exposeServers;
    private readonly Flag<long> _deregisterAfter;

    public GatewayFlags(FlagSet flags)
    {
        _gateway = flags.String("gateway", "Run a gateway of this kind: api, terminating, ingress, or mesh.");
        _meshGateway = flags.Bool("mesh-gateway", "Deprecated. Use -gateway=mesh.");
        _register = flags.Bool("register", "Register the gateway with the agent before starting Envoy.");
        _service = flags.String("service", "The gateway's service name. Defaults to its kind, such as mesh-gateway.");
        _lan = AddressFlag("address", "The gateway's LAN address, as ip[:port] or an address template. The default port is 8443.");
        _wan = AddressFlag("wan-address", "The gateway's WAN address, in the same form as -address.");
        _binds = flags.Add(new Flag<Dictionary<string, ServiceAddress>>(
            "bind-address", "An address to listen on instead of the registered addresses, as `name=ip:port`. May be repeated.",
            new(StringComparer.Ordinal), "value", "", ParseBind, shared: false));
        _exposeServers = flags.Bool("expose-servers", "Route WAN federation traffic to the servers through this mesh gateway.");
        _deregisterAfter = flags.Duration(
            "deregister-after-critical", "Deregister the gateway after its check has failed for this long.", 6 * GoDuration.Hour);

        Flag<ServiceAddress> AddressFlag(string name, string usage) =>
            flags.Add(new Flag<ServiceAddress>(name, usage, new("", DefaultPort), "value", "", ParseAddress, shared: false));
    }

    /// <summary>The service kind, or empty for a sidecar.</summary>
    public string Kind => _meshGateway.Value ? ServiceKinds.MeshGateway : _gateway.Value.Length > 0 ? $"{_gateway.Value}-gateway" : "";

    public string Service => _service.Value.Length > 0 ? _service.Value : Kind;

    public bool Registers => _register.Value;

    /// <summary>The address that the gateway's health check connects to.</summary>
    public ServiceAddress CheckAddress => _lan.Value.Address.Length > 0 ? _lan.Value : new("127.0.0.1", _lan.Value.Port);

    public void Validate()
    {
        if (_meshGateway.Value && _gateway.Value.Length > 0)
            throw new CommandException("The mesh-gateway flag is deprecated and cannot be used alongside the gateway flag");
        if (_exposeServers.Value && Kind != ServiceKinds.MeshGateway)
            throw new CommandException("'-expose-servers' can only be used for mesh gateways");
        if (_exposeServers.Value && !Registers) throw new CommandException("'-expose-servers' requires '-register'");
        if (Kind.Length > 0 && !ServiceKinds.IsProxy(Kind))
            throw new CommandException("Gateway must be one of: api, terminating, mesh, or ingress");
    }

    /// <summary>Returns the ID and name of the agent's only gateway of the kind.</summary>
    public async Task<(string Id, string Service)> FindAsync(ConsulClient client)
    {
        Reply reply = await client.GetAsync("/v1/agent/services");
        if (!reply.TryRead(SelectGateways, out (string, string)[]? found, out string error))
            throw new CommandException($"Failed looking up {Kind} instances: {error}");
        return found is [var only] ? only : throw new CommandException(found.Length == 0
            ? $"No {Kind} services registered with this agent"
            : $"Cannot lookup the {Kind}'s proxy ID because multiple are registered with the agent");

        (string, string)[] SelectGateways(JsonElement services) =>
        [
            .. services.Members().Where(service => service.Value.Text("Kind") == Kind)
                .Select(static service => (service.Value.Text("ID"), service.Value.Text("Service"))),
        ];
    }

    public async Task RegisterAsync(ConsulClient client, string id)
    {
        if (Kind.Length == 0) throw new CommandException("Auto-Registration can only be used for gateways");
        KeyValuePair<string, ServiceAddress>[] tagged = [new("lan", _lan.Value), new("wan", _wan.Value)];
        var definition = new ServiceDefinition
        {
            Kind = Kind,
            Id = id,
            Name = Service,
            Address = _lan.Value.Address,
            Port = _lan.Value.Port,
            TaggedAddresses = SortedMap<ServiceAddress>.Create(tagged.Where(static pair => pair.Value.Address.Length > 0)),
            Meta = _exposeServers.Value ? SortedMap<string>.Create([new("consul-wan-federation", "1")]) : null,
            Proxy = ChooseBinds() is { } binds
                ? new ServiceProxy { Config = new FreeMap([new("envoy_gateway_no_default_bind", true), binds]) } : null,
            // An API gateway does not listen on its registered port.
            Check = Kind == ServiceKinds.ApiGateway ? CheckType.None : new CheckType
            {
                Name = $"{Kind} listening",
                Tcp = HostPort.WithPort(CheckAddress.Address, (int)CheckAddress.Port),
                IntervalNs = 10 * GoDuration.Second,
                DeregisterCriticalServiceAfterNs = _deregisterAfter.Value,
            },
        };
        using var body = new StringContent(CliJson.Text(writer => RecordJson.Write(writer, AgentServiceRegistration.From(definition))));
        if ((await client.PutAsync("/v1/agent/service/register", body: body)).Error is { } error)
            throw new CommandException($"Error registering service {GoText.Quote(Service)}: {error}");
    }

    /// <summary>Returns the proxy setting that replaces the default listener address, or null to keep that address.</summary>
    private KeyValuePair<string, object?>? ChooseBinds()
    {
        if (_binds.Value.Count > 0)
        {
            return new("envoy_gateway_bind_addresses", new FreeMap(_binds.Value.Select(static bind => new KeyValuePair<string, object?>(
                bind.Key, new FreeMap([new("Address", bind.Value.Address), new("Port", bind.Value.Port)])))));
        }

        if (_lan.Value.Address.Length == 0) return null;
        if (!IsLocal(_lan.Value))
        {
            throw new CommandException($"The LAN address {GoText.Quote(_lan.Value.Address)} will not be bindable. "
                + "Either set a bindable address or override the bind addresses with -bind-address");
        }

        return IsLocal(_wan.Value) ? new("envoy_gateway_bind_tagged_addresses", true) : null;
    }

    private bool IsLocal(ServiceAddress address) =>
        HostPort.TryParseIp(address.Address, out IPAddress ip) && _interfaces.List().Any(local => local.Address.Equals(ip));

    private bool ParseBind(
        string text, Dictionary<string, ServiceAddress> current, out Dictionary<string, ServiceAddress> value, out string error)
    {
        value = current;
        error = $"Missing \"=\" in argument: {text}";
        if (text.Split('=', 2) is not [var name, var address]) return false;
        if (!ParseAddress(address, default, out ServiceAddress bind, out error)) return false;
        current[name] = bind;
        return true;
    }

    private bool ParseAddress(string text, ServiceAddress current, out ServiceAddress value, out string error)
    {
        value = current;
        try
        {
            text = new AddressTemplate(_interfaces).Evaluate(text);
        }
        catch (TemplateException ex)
        {
            error = $"Error parsing address {GoText.Quote(text)}: {ex.Message}";
            return false;
        }

        ushort number = DefaultPort;
        error = "";
        if (HostPort.Divide(text, out string host, out string port) is not null)
        {
            host = text;
            if (!HostPort.TryParseIp(text, out _)) error = $"Error parsing address {GoText.Quote(text)}: not an IP address";
        }
        else if (port.Length > 0 && !ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out number))
        {
            error = $"Error parsing port {GoText.Quote(port)}: not a number from 0 to 65535";
        }

        value = new ServiceAddress(host, number);
        return error.Length == 0;
    }
}
