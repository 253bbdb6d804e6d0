using System.Text.Json;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary>
/// A node without an agent, whose services are registered directly in the catalog. Errors throw <see cref="CommandException"/>.
/// </summary>
/// <param name="entry">The response of <c>/v1/internal/ui/node</c>; undefined if the node does not exist.</param>
/// <param name="isFiltered">Whether ACLs have hidden some of its services.</param>
internal sealed class ExternalNode(ConsulClient client, string name, JsonElement entry, bool isFiltered = false)
{
    /// <summary>Null if the node does not exist.</summary>
    private readonly Node? _stored = ReadNode(entry);

    private readonly (string Id, string Address)[] _services =
        [.. entry.Items("Services").Select(static service => (service.Text("ID"), service.Text("Address")))];

    private readonly HealthCheck[] _checks = [.. entry.Items("Checks").Select(ReadCheck)];

    /// <summary>The service ID for each check ID that is stored, or that a validated service has.</summary>
    private readonly Dictionary<string, string> _owners = entry.Items("Checks")
        .ToDictionary(static check => check.Text("CheckID"), static check => check.Text("ServiceID"), StringComparer.OrdinalIgnoreCase);

    public static async Task<ExternalNode> ReadAsync(ConsulClient client, string name)
    {
        // What is read is written back. /v1/catalog/node would also find a node by a prefix of its ID, and translate its address.
        Reply reply = await GetCurrentAsync(client, "/v1/internal/ui/node/", name);
        if (reply.Status == 404) return new ExternalNode(client, name, entry: default);
        if (!reply.TryRead(root => new ExternalNode(client, name, root, reply.IsFilteredByAcls), out var node, out string error))
            throw CreateReadError(name, error);
        if (Array.Exists(node._checks, static check => check.CheckId == ExternalDefinition.AgentCheckId))
            throw new CommandException($"node {GoText.Quote(name)} has an agent; run the command against that agent, without -node");
        return node;
    }

    /// <summary>Validates all services before it registers the first. Calls back after each registration.</summary>
    /// <param name="meta">The pairs to add to the node's metadata.</param>
    /// <param name="warn">Receives what could not be applied.</param>
    public async Task RegisterAsync(
        IReadOnlyList<ServiceDefinition> services, SortedMap<string> meta, Action<string> registered, Action<string> warn)
    {
        if (services.Count == 0) return;
        Node node = _stored ?? new Node { Name = name, Address = services[0].Address, Meta = ExternalCheckConfig.DefaultNodeMeta };
        string address = services is [var only] && IsFollowedByNode(only) ? only.Address : node.Address;
        bool keepsNode = _stored is not null && meta.Count == 0 && address == node.Address;

        // Traefik distinguishes instances by the ID of their node.
        string id = keepsNode || node.Id.Length > 0 ? node.Id : Guid.NewGuid().ToString();
        var nodeMeta = SortedMap<string>.Create([.. node.Meta ?? SortedMap<string>.Empty, .. meta]);
        Locality? locality = _stored is null || keepsNode ? null : await ReadLocalityAsync();
        CatalogRegistration[] registrations =
        [
            .. services.Select(service => new CatalogRegistration(
                client.Settings.Datacenter, id, node.Name, address, node.TaggedAddresses, nodeMeta, locality, keepsNode,
                ConvertService(service), [.. ServiceRegistration.GetChecks(service).Select(check => ConvertCheck(service, check, node))])),
        ];
        foreach (CatalogRegistration registration in registrations)
        {
            Reply reply = await SendAsync(registration);
            if (reply.Status == 403 && address != node.Address && meta.Count == 0)
            {
                reply = await SendAsync(registration with { Id = node.Id, SkipNodeUpdate = true });
                if (reply.Error is null) warn($"node {GoText.Quote(name)} keeps its address, because the token lacks node:write");
            }

            if ((reply.Error ?? await RemoveOtherChecksAsync(registration)) is { } error)
                throw CreateError(registration.Service.Service, error);
            registered(registration.Service.Service);
        }
    }

    /// <summary>Removes a service and its checks. The node remains.</summary>
    public async Task DeregisterAsync(string serviceId)
    {
        if (!_services.Any(service => IsSameId(service.Id, serviceId)))
        {
            throw new CommandException($"node {GoText.Quote(name)} has no service with the ID {GoText.Quote(serviceId)}, "
                + "or the token lacks node:read or service:read for it");
        }

        if (await RemoveAsync("ServiceID", serviceId) is { } error)
            throw new CommandException($"cannot deregister service {GoText.Quote(serviceId)}: {error}");
    }

    private static bool IsSameId(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);

    private static Task<Reply> GetCurrentAsync(ConsulClient client, string prefix, string name) =>
        client.GetAsync(prefix + QueryText.EscapePath(name), new QueryText().Add("consistent"));

    private static Node? ReadNode(JsonElement item) =>
        item.ValueKind == JsonValueKind.Object ? RecordInput.Node(new JsonFields(item, "Node")) : null;

    private static HealthCheck ReadCheck(JsonElement item) => RecordInput.HealthCheck(new JsonFields(item, "HealthCheck"));

    private static CommandException CreateReadError(string name, string reason) => new($"cannot read node {GoText.Quote(name)}: {reason}");

    private static CommandException CreateError(string service, string reason) =>
        new($"cannot register service {GoText.Quote(service)}: {reason}");

    /// <summary>Returns whether the node was created for this service alone, and therefore moves with it.</summary>
    private bool IsFollowedByNode(ServiceDefinition service) => _services is [var (id, address)] && !isFiltered
        && service.Address.Length > 0 && address == _stored!.Address && IsSameId(id, ServiceConversion.ToService(service).Id);

    private async Task<Reply> SendAsync(CatalogRegistration registration)
    {
        using var body = new ByteArrayContent(JsonBytes.Encode(json => RecordJson.Write(json, registration)));
        return await client.PutAsync("/v1/catalog/register", body: body);
    }

    /// <summary>Removes the definitions that the service no longer has. Any other check belongs to the program that updates it.</summary>
    private async Task<string?> RemoveOtherChecksAsync(CatalogRegistration registration)
    {
        foreach (HealthCheck check in _checks)
        {
            bool isObsolete = IsSameId(check.ServiceId, registration.Service.Id) && ExternalDefinition.NeedsRunner(check.Definition)
                && !registration.Checks.Any(each => IsSameId(each.CheckId, check.CheckId));
            if (isObsolete && await RemoveAsync("CheckID", check.CheckId) is { } error)
                return $"its earlier check {GoText.Quote(check.CheckId)} remains: {error}";
        }

        return null;
    }

    private async Task<string?> RemoveAsync(string field, string id)
    {
        using var body = new ByteArrayContent(JsonBytes.EncodeObject(json =>
        {
            json.WriteString("Datacenter", client.Settings.Datacenter);
            json.WriteString("Node", name);
            json.WriteString(field, id);
        }));
        return (await client.PutAsync("/v1/catalog/deregister", body: body)).Error;
    }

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
        if (!_owners.TryAdd(check.CheckId, check.ServiceId) && !IsSameId(_owners[check.CheckId], check.ServiceId))
            throw CreateError(service.Name, ServiceRegistration.FindSharedIdError(check.CheckId, check.ServiceId, _owners[check.CheckId]));
        if ((ExternalDefinition.FindRejection(definition) ?? check.Validate() ?? FindUnsupportedField(check)) is { } error)
            throw CreateError(service.Name, error);

        // A status belongs to a target. Generated IDs change with the number of checks.
        HealthCheck? previous = _checks.OrderByDescending(each => IsSameId(each.CheckId, check.CheckId))
            .FirstOrDefault(each => IsSameId(each.ServiceId, check.ServiceId) && GetTarget(each.Definition) == GetTarget(definition));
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

    /// <summary>The credentials of a stored definition may be hidden.</summary>
    private static (string, string, string, string) GetTarget(HealthCheckDefinition definition) =>
        (Secrets.RedactUrl(definition.Http), definition.Tcp, definition.Grpc, definition.H2Ping);

    private static string? FindUnsupportedField(CheckType check) =>
        check.SuccessBeforePassing > 1 || check.FailuresBeforeCritical > 1 || check.FailuresBeforeWarning > 0
            ? "a check without an agent cannot have thresholds such as failures_before_critical"
            : check is { H2Ping.Length: > 0, H2PingUseTls: false } ? "an H2PING check without an agent always uses TLS" : null;
}
