using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// The requests of <c>init add</c>. They use only the CA and the token in the cluster's directory, so the caller's environment cannot
/// direct them to another cluster.
/// </summary>
internal sealed class RunningCluster(ConsulClient client, ClusterMember[] members) : IDisposable
{
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(10);

    private readonly List<string> _createdAccessors = [];

    public IReadOnlyList<ClusterMember> Members => members;

    /// <summary>Connects to the first server that responds.</summary>
    /// <exception cref="CommandException">No server responds, or the management token is not accepted.</exception>
    public static async Task<RunningCluster> ConnectAsync(ClusterDirectory directory, IEnumerable<string> addresses)
    {
        List<string> errors = [];
        foreach (string address in addresses)
        {
            var settings = new ClientSettings
            {
                Address = address,
                Ssl = true,
                CaFile = directory.CaFile,
                TokenFile = directory.TokenFile,
                SecureConnectTimeout = s_connectTimeout,
            };
            if (!ConsulClient.TryCreate(settings, out ConsulClient? client, out string error)) throw new CommandException(error);
            Reply reply = await client!.GetAsync("/v1/agent/members");
            if (reply.TryRead(ClusterMember.ReadAll, out ClusterMember[]? members, out error) && members.Length > 0)
                return new RunningCluster(client, members);
            client.Dispose();
            if (reply.Status is 200 or 403)
                throw new CommandException($"{address} does not accept {directory.TokenFile} as a management token. {error}".TrimEnd());
            errors.Add(error);
        }

        throw new CommandException("The cluster must be running to create a host's tokens, but no server responded:\n    "
            + string.Join("\n    ", errors) + "\nStart the servers, or name a running server with -http-addr. "
            + $"Its certificate must come from {directory.CaFile}. Nothing was written.");
    }

    /// <summary>Returns the key that most members encrypt with. It may have been rotated since the cluster was created.</summary>
    /// <exception cref="CommandException">The request failed.</exception>
    public async Task<string> ReadGossipKeyAsync(string datacenter)
    {
        Reply reply = await client.GetAsync("/v1/operator/keyring", new QueryText().Add("local-only", "true"));
        if (!reply.TryRead(FindPrimaryKey, out string? key, out string error))
            throw new CommandException($"Error reading the gossip key: {error}\nRun \"consul-fast doctor\", then retry.");
        return key.Length > 0 ? key : throw new CommandException($"The server reports no gossip key for datacenter {datacenter}.");

        string FindPrimaryKey(JsonElement pools) => pools.Items()
            .Where(pool => !pool.Flag("WAN") && pool.Text("Datacenter") == datacenter)
            .SelectMany(static pool => pool.Members("PrimaryKeys"))
            .OrderByDescending(static entry => entry.Value.Number()).Select(static entry => entry.Name).FirstOrDefault("");
    }

    /// <summary>Creates the same tokens that the leader creates from <c>acl.initial_tokens</c> for the initial hosts.</summary>
    /// <exception cref="CommandException">A request failed.</exception>
    public async Task CreateTokensAsync(NewHost host, string datacenter)
    {
        await CreateTokenAsync(
            host.AgentToken, InitialTokenRules.DescribeAgentToken(host.Name), "NodeIdentities",
            ("NodeName", host.Name), ("Datacenter", datacenter));
        await CreateTokenAsync(
            host.DnsToken, InitialTokenRules.DescribeDnsToken(host.Name), "Policies", ("Name", InitialTokenRules.DnsPolicyName));
    }

    /// <summary>Deletes the tokens that this instance created, and reports those that remain.</summary>
    public async Task DeleteCreatedTokensAsync(TextWriter errors)
    {
        foreach (string accessor in _createdAccessors)
        {
            Reply reply = await client.DeleteAsync($"/v1/acl/token/{accessor}", new QueryText());
            if (reply.Error is { } error) errors.WriteLine($"Warning: the unused token {accessor} could not be deleted: {error}");
        }
    }

    public void Dispose() => client.Dispose();

    /// <param name="list">The token's field that grants its permission.</param>
    /// <param name="grant">The fields of the only item in that list.</param>
    private async Task CreateTokenAsync(string secret, string description, string list, params (string Name, string Value)[] grant)
    {
        using var body = new StringContent(CliJson.Text(writer =>
        {
            writer.WriteStartObject();
            writer.WriteString("SecretID", secret);
            writer.WriteString("Description", description);
            writer.WriteStartArray(list);
            writer.WriteStartObject();
            foreach ((string name, string value) in grant) writer.WriteString(name, value);
            writer.WriteEndObject();
            writer.WriteEndArray();
            writer.WriteEndObject();
        }));
        Reply reply = await client.PutAsync("/v1/acl/token", body: body);
        if (!reply.TryRead(static token => token.Text("AccessorID"), out string? accessor, out string error))
            throw new CommandException($"Error creating \"{description}\": {error}. Nothing was written.");
        _createdAccessors.Add(accessor);
    }
}
