using System.Text.Json;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary>
/// A node without an agent, whose services are registered directly in the catalog. Errors throw <see cref="CommandException"/>.
/// </summary>
/// <param name="entry">The response of <c>/v1/internal/ui/node</c>; undefined if the node does not exist.</param>
internal sealed class ExternalNode(ConsulClient client, string name, JsonElement entry)
{
    /// <summary>Null if the node does not exist.</summary>
    private readonly Node? _stored = ReadNode(entry);

    private readonly string[] _serviceIds = [.. entry.Items("Services").Select(static service => service.Text("ID"))];
    private readonly HealthCheck[] _checks = [.. entry.Items("Checks").Select(ReadCheck)];

    public static async Task<ExternalNode> ReadAsync(ConsulClient client, string name)
    {
        // What is read is written back. /v1/catalog/node would also find a node by a prefix of its ID, and translate its address.
        Reply reply = await GetCurrentAsync(client, "/v1/internal/ui/node/", name);
        if (reply.Status == 404) return new ExternalNode(client, name, entry: default);
        if (!reply.TryRead(root => new ExternalNode(client, name, root), out ExternalNode? node, out string error))
            throw CreateReadError(name, error);
        if (Array.Exists(node._checks, static check => check.CheckId == ExternalDefinition.AgentCheckId))
            throw new CommandException($"node {GoText.Quote(name)} has an agent; run the command against that agent, without -node");
        return node;
    }

    /// <summary>Validates all services before it registers the first. Calls back after each registration.</summary>
    /// <param name="meta">The metadata of a new node instead of the default, or pairs to add to an existing node.</param>
    public async Task RegisterAsync(IReadOnlyList<ServiceDefinition> services, SortedMap<string> meta, Action<string> registered)
    {
        if (services.Count == 0) return;
        Node node = _stored ?? new Node { Name = name, Address = services[0].Address };
        SortedMap<string>? nodeMeta = _stored is null && meta.Count == 0
            ? ExternalCheckConfig.DefaultNodeMeta : SortedMap<string>.Create([.. node.Meta ?? SortedMap<string>.Empty, .. meta]);
        bool keepsNode = _stored is not null && meta.Count == 0;
        Locality? locality = _stored is null || keepsNode ? null : await ReadLocalityAsync();
        CatalogRegistration[] registrations =
        [
            .. services.Select(service => new CatalogRegistration(
                client.Settings.Datacenter, node.Id, node.Name, node.Address, node.TaggedAddresses, nodeMeta, locality, keepsNode,
                ConvertService(service), [.. ServiceRegistration.GetChecks(service).Select(check => ConvertCheck(service, check, node))])),
        ];
        foreach (CatalogRegistration registration in registrations)
        {
            using var body = new ByteArrayContent(JsonBytes.Encode(json => RecordJson.Write(json, registration)));
            Reply reply = await client.PutAsync("/v1/catalog/register", body: body);
            if (reply.Error is { } error) throw CreateError(registration.Service.Service, error);
            registered(registration.Service.Service);
        }
    }

    /// <summary>Removes a service and its checks. The node remains.</summary>
    public async Task DeregisterAsync(string serviceId)
    {
        if (!_serviceIds.Contains(serviceId, StringComparer.OrdinalIgnoreCase))
        {
            throw new CommandException($"node {GoText.Quote(name)} has no service with the ID {GoText.Quote(serviceId)}, "
                + "or the token lacks node:read or service:read for it");
        }

        using var body = new ByteArrayContent(JsonBytes.EncodeObject(json =>
        {
            json.WriteString("Datacenter", client.Settings.Datacenter);
            json.WriteString("Node", name);
            json.WriteString("ServiceID", serviceId);
        }));
        Reply reply = await client.PutAsync("/v1/catalog/deregister", body: body);
        if (reply.Error is { } error) throw new CommandException($"cannot deregister service {GoText.Quote(serviceId)}: {error}");
    }

    private static Task<Reply> GetCurrentAsync(ConsulClient client, string prefix, string name) =>
        client.GetAsync(prefix + QueryText.EscapePath(name), new QueryText().Add("consistent"));

    private static Node? ReadNode(JsonElement item) =>
        item.ValueKind == JsonValueKind.Object ? RecordInput.Node(new JsonFields(item, "Node")) : null;

    private static HealthCheck ReadCheck(JsonElement item) => RecordInput.HealthCheck(new JsonFields(item, "HealthCheck"));

    private static CommandException CreateReadError(string name, string reason) => new($"cannot read node {GoText.Quote(name)}: {reason}");

    private static CommandException CreateError(string service, string reason) =>
        new($"cannot register service {GoText.Quote(service)}: {reason}");

    /// <summary>The node's entry omits its locality, which an update of the node would otherwise remove.</summary>
    private async Task<Locality?> ReadLocalityAsync()
    {
        Reply reply = await GetCurrentAsync(client, "/v1/catalog/node/", name);
        return reply.TryRead(static root => ReadNode(root.Field("Node")) ?? new Node(), out Node? node, out string error)
            ? node.Locality : throw CreateReadError(name, error);
    }

    private NodeService ConvertService(ServiceDefinition service)
    {
        string? error = service.Connect?.SidecarService is not null ? "a sidecar needs an agent"
            : _stored is null && service.Address.Length == 0 ? $"it needs an address, because node {GoText.Quote(name)} is new"
            : ServiceRegistration.FindRepeatedIdError(ServiceRegistration.GetChecks(service));
        return error is null ? ServiceConversion.ToService(service) : throw CreateError(service.Name, error);
    }

    private HealthCheck ConvertCheck(ServiceDefinition service, CheckType check, Node node)
    {
        HealthCheckDefinition definition = ExternalDefinition.FromCheckType(check);
        HealthCheck? previous = Array.Find(_checks, each => each.CheckId.Equals(check.CheckId, StringComparison.OrdinalIgnoreCase));
        string? error = previous is not null && !previous.ServiceId.Equals(check.ServiceId, StringComparison.OrdinalIgnoreCase)
            ? ServiceRegistration.FindSharedIdError(check.CheckId, check.ServiceId, previous.ServiceId)
            : ExternalDefinition.FindRejection(definition) ?? check.Validate() ?? FindUnsupportedField(check);
        if (error is not null) throw CreateError(service.Name, error);
        return new HealthCheck
        {
            Node = node.Name,
            CheckId = check.CheckId,
            Name = check.Name,
            Notes = check.Notes,
            ServiceId = check.ServiceId,
            // As on an agent, registering a service again does not take it out of DNS.
            Status = previous?.Status ?? check.Status,
            Output = previous?.Output ?? "",
            Definition = definition,
        };
    }

    private static string? FindUnsupportedField(CheckType check) =>
        check.SuccessBeforePassing > 1 || check.FailuresBeforeCritical > 1 || check.FailuresBeforeWarning > 0
            ? "a check without an agent cannot have thresholds such as failures_before_critical"
            : check is { H2Ping.Length: > 0, H2PingUseTls: false } ? "an H2PING check without an agent always uses TLS" : null;
}
