using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// Creates and deletes the hosts' tokens. Methods throw <see cref="CommandException"/> if a request fails.
/// </summary>
/// <param name="settings">The settings for a server of any datacenter, with the management token.</param>
/// <param name="location">The datacenter that stores the tokens. For those from <c>init</c>, which are global, it is the primary.</param>
internal sealed class HostTokenClient(ClientSettings settings, string location) : IDisposable
{
    private const string ReplicationPolicyName = "agent-replication";
    private const string ReplicationPolicyDescription = "Lets the servers of secondary datacenters replicate ACLs and config entries";

    private const string ReplicationPolicyRules = """
        acl      = "write"
        operator = "write"
        service_prefix "" {
          policy     = "read"
          intentions = "read"
        }

        """;

    private readonly ConsulClient _client = RunningCluster.CreateClient(settings with { Datacenter = location });
    private readonly List<string> _createdAccessors = [];

    /// <summary>Creates the same tokens that the leader creates from <c>acl.initial_tokens</c> for the initial hosts.</summary>
    /// <param name="datacenter">The host's datacenter.</param>
    public async Task CreateAsync(HostToken token, string datacenter)
    {
        if (token.Kind == HostTokenKind.Replication)
            await EnsurePolicyAsync(_client, ReplicationPolicyName, ReplicationPolicyDescription, ReplicationPolicyRules);
        using var body = new StringContent(CliJson.Text(writer => RecordJson.Write(writer, Describe(token, datacenter))));
        Reply reply = await _client.PutAsync("/v1/acl/token", body: body);
        _createdAccessors.Add(RunningCluster.Read(reply, ReadAccessor, $"creating \"{token.Description}\""));
    }

    /// <summary>Deletes the tokens that this instance created, and reports those that remain.</summary>
    public async Task DeleteCreatedAsync(TextWriter errors)
    {
        foreach (string accessor in _createdAccessors)
        {
            Reply reply = await _client.DeleteAsync($"/v1/acl/token/{accessor}", new QueryText());
            if (reply.Error is { } error) errors.WriteLine($"Warning: the unused token {accessor} could not be deleted: {error}");
        }
    }

    /// <summary>Returns the token with a secret, or null if there is none. Needs no management token.</summary>
    public static async Task<AclToken?> FindAsync(ClientSettings settings, string secret, string description)
    {
        using ConsulClient owner = RunningCluster.CreateClient(settings with { TokenFile = "", Token = secret });
        Reply reply = await owner.GetAsync("/v1/acl/token/self");
        return reply.Status == 403 && Encoding.UTF8.GetString(reply.Body).Contains(AccessErrors.NotFound, StringComparison.Ordinal)
            ? null : RunningCluster.Read(reply, static root => AclText.Read(root, RecordInput.AclToken), $"reading \"{description}\"");
    }

    /// <summary>Returns the token's accessor ID, or null if the token does not exist.</summary>
    public async Task<string?> FindAsync(HostToken token) =>
        (await FindAsync(_client.Settings, token.Secret, token.Description))?.AccessorId;

    public Task DeleteAsync(string accessor) => DeleteAsync(_client, accessor);

    public static async Task DeleteAsync(ConsulClient client, string accessor) =>
        RunningCluster.Check(await client.DeleteAsync($"/v1/acl/token/{accessor}", new QueryText()), $"deleting the token {accessor}");

    public static async Task<AclToken[]> ListAsync(ConsulClient client) => RunningCluster.Read<AclToken[]>(
        await client.GetAsync("/v1/acl/tokens"),
        static tokens => [.. tokens.Items().Select(static token => AclText.Read(token, RecordInput.AclToken))], "listing the tokens");

    public static async Task<bool> HasPolicyAsync(ConsulClient client, string name) => RunningCluster.Read<string[]>(
        await client.GetAsync("/v1/acl/policies"), static policies => [.. policies.Items().Select(static each => each.Text("Name"))],
        "listing the policies").Contains(name);

    /// <summary>Creates a policy unless it exists.</summary>
    public static async Task EnsurePolicyAsync(ConsulClient client, string name, string description, string rules)
    {
        if (await HasPolicyAsync(client, name)) return;
        var policy = new AclPolicy { Name = name, Description = description, Rules = rules };
        using var body = new StringContent(CliJson.Text(writer => RecordJson.Write(writer, policy)));
        RunningCluster.Check(await client.PutAsync("/v1/acl/policy", body: body), $"creating the policy {name}");
    }

    public void Dispose() => _client.Dispose();

    private static string ReadAccessor(JsonElement token) => token.Text("AccessorID");

    private static NewTokenBody Describe(HostToken token, string datacenter)
    {
        if (token.Kind == HostTokenKind.Agent)
            return new(token.Secret, token.Description, [new AclNodeIdentity(token.Host, datacenter)], []);
        string policy = token.Kind == HostTokenKind.Dns ? InitialTokenRules.DnsPolicyName : ReplicationPolicyName;
        return new(token.Secret, token.Description, [], [new AclLink(Id: "", policy)]);
    }
}
