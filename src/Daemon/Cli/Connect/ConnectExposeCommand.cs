using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.ConfigEntries;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary>
/// <c>consul connect expose</c>: adds a service to an ingress gateway listener and creates an intention that allows the gateway to connect
/// to the service.
/// </summary>
internal sealed class ConnectExposeCommand : ClientCommand
{
    private const int NotFound = 404;
    private const string IntentionPath = "/v1/connect/intentions/exact";

    private readonly Flag<string> _gateway;
    private readonly Flag<string> _service;
    private readonly Flag<long> _port;
    private readonly Flag<string> _protocol;
    private readonly Flag<List<string>> _hosts;

    public ConnectExposeCommand()
        : base(ClientFlagSets.Server)
    {
        _gateway = Flags.String("ingress-gateway", "The gateway that receives the traffic. Required.");
        _service = Flags.String("service", "The name of the service to expose. Required.");
        _port = Flags.Int("port", "The port of the gateway's listener. Required.");
        _protocol = Flags.String("protocol", "The protocol of the listener and the service.", "tcp");
        _hosts = Flags.Strings("host", "A host name to route to the service. Repeat it for several.");
    }

    public override string Name => "connect expose";

    public override string Synopsis => "Routes an ingress gateway's port to a service";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string Usage => """
        Usage: consul-fast connect expose [options]

          Adds a service to a listener in an ingress gateway's configuration entry, and
          creates an intention that allows the gateway to connect to the service. Any
          conflicting intention between the two is replaced.

              $ consul-fast connect expose -service=web -port=8080 \
                  -ingress-gateway=ingress
        """;

    protected override string ConnectPrefix => "Error initializing client: ";

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        const string NameForm = "it must be NAME or default/NAME";
        if (_service.Value.Length == 0) return context.Fail("A service name must be given via the -service flag.");
        if (GetName(_service.Value) is not { } service) return context.Fail($"Invalid service name: {NameForm}");
        if (_gateway.Value.Length == 0) return context.Fail("An ingress gateway service must be given via the -ingress-gateway flag.");
        if (GetName(_gateway.Value) is not { } gateway) return context.Fail($"Invalid ingress gateway name: {NameForm}");
        if (_port.Value == 0) return context.Fail("A port must be provided via the -port flag.");
        if (_port.Value is < 0 or > ushort.MaxValue) return context.Fail($"Invalid port {_port.Value}: it must be from 1 to 65535");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        string? error = await ListenAsync(client, gateway, service, context.Out) ?? await AllowAsync(client, gateway, service, context.Out);
        return error is null ? ExitCode.Success : context.Fail(error);
    }

    private async Task<string?> ListenAsync(ConsulClient client, string gateway, string service, TextWriter output)
    {
        Reply stored = await client.GetAsync($"/v1/config/{ConfigEntryKinds.IngressGateway}/{gateway}");
        var missing = new IngressGatewayConfigEntry { Kind = ConfigEntryKinds.IngressGateway, Name = gateway };
        if (StoredEntry.Read(stored, missing, out string unread) is not { } entry)
            return $"Error fetching existing ingress gateway configuration: {unread}";
        IngressListener? old = entry.Listeners?.FirstOrDefault(listener => listener.Port == _port.Value);
        if (old is not null && !old.Protocol.Equals(_protocol.Value, StringComparison.OrdinalIgnoreCase))
            return $"Listener on port {old.Port} already configured with conflicting protocol {GoText.Quote(old.Protocol)}";
        IngressService? exposed = old?.Services?.FirstOrDefault(one => one.Name == service);
        if (exposed is not null)
            output.WriteLine($"Updating service definition for {GoText.Quote(_service.Value)} on listener with port {_port.Value}");
        var wanted = (exposed ?? new IngressService(service, null, null)) with { Hosts = _hosts.Value.Count == 0 ? null : _hosts.Value };
        var next = new IngressListener(_port.Value, _protocol.Value, Put(old?.Services, exposed, wanted)) { Tls = old?.Tls };
        byte[] body = ConfigEntryJson.Encode(entry with { Listeners = Put(entry.Listeners, old, next) });
        QueryText unchanged = new QueryText().Add("cas", entry.ModifyIndex.ToString(CultureInfo.InvariantCulture));
        Reply written = await client.PutAsync("/v1/config", unchanged, new ByteArrayContent(body));
        if (written.Error is { } rejection) return $"Error writing ingress config entry: {rejection}";
        if (!written.IsTrue) return "Ingress config entry was changed while attempting to update, please try again.";
        output.WriteLine($"Successfully updated config entry for ingress service {GoText.Quote(gateway)}");
        return null;
    }

    private async Task<string?> AllowAsync(ConsulClient client, string gateway, string service, TextWriter output)
    {
        string pair = $"{GoText.Quote(_gateway.Value)} -> {GoText.Quote(_service.Value)}";
        Reply old = await client.GetAsync(IntentionPath, Between());
        string? action = null;
        if (old.Status != NotFound && !old.TryRead(static root => root.Text("Action"), out action, out string unread))
            return $"Error looking up existing intention: {unread}";
        if (action == SourceIntention.Allow)
        {
            output.WriteLine($"Intention already exists for {pair}");
            return null;
        }

        using var body = new ByteArrayContent("""{"SourceType":"consul","Action":"allow"}"""u8.ToArray());
        if ((await client.PutAsync(IntentionPath, Between(), body)).Error is { } rejection)
            return $"Error upserting intention: {rejection}";
        output.WriteLine($"Successfully set up intention for {pair}");
        return null;

        QueryText Between() => new QueryText().Add("source", gateway).Add("destination", service);
    }

    /// <summary>Returns a copy of the list with the old item replaced, or with the new item appended if there is no old one.</summary>
    private static T[] Put<T>(IReadOnlyList<T>? list, T? old, T next)
        where T : class => old is null ? [.. list ?? [], next] : [.. list!.Select(one => ReferenceEquals(one, old) ? next : one)];

    /// <summary>Parses <c>[namespace/]name</c>. Returns null if the namespace is not the default namespace.</summary>
    private static string? GetName(string target) => target.Split('/') switch
    {
        [var name] => name,
        [Intention.DefaultNamespace, { Length: > 0 } name] => name,
        _ => null,
    };
}
