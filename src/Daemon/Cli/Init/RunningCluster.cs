using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// A connection to a server of one datacenter. It uses only the credentials in the cluster's directory, so the caller's environment cannot
/// direct it to another cluster. Methods throw <see cref="CommandException"/> if a request fails.
/// </summary>
internal sealed class RunningCluster(ConsulClient client, string datacenter, ClusterMember[] members) : IDisposable
{
    private const string MembersPath = "/v1/agent/members";
    private const string AutopilotPath = "/v1/operator/autopilot/configuration";

    public ClientSettings Settings => client.Settings;

    /// <summary>The members of the LAN pool when the connection was made.</summary>
    public IReadOnlyList<ClusterMember> Members => members;

    public bool UsesNewestApi =>
        members.Where(static member => member.IsServer && !member.HasLeft).All(static server => server.Build == ApiVersion.V121.Release);

    /// <summary>Connects to the first server that responds.</summary>
    public static async Task<RunningCluster> ConnectAsync(ClusterDirectory directory, string datacenter, IEnumerable<string> addresses)
    {
        List<string> errors = [];
        foreach (string address in addresses)
        {
            ConsulClient client = CreateClient(directory.CreateClientSettings(address, datacenter));
            Reply reply = await client.GetAsync(MembersPath);
            if (reply.TryRead(ClusterMember.ReadAll, out ClusterMember[]? members, out string error) && members.Length > 0)
            {
                // A server that has left lists only itself, and an address may have been given to a host of another datacenter.
                if (members.Any(member => member is { IsServer: true, IsAlive: true } && member.Datacenter == datacenter))
                {
                    DirectoryCheck.CheckServers(directory, members);
                    return new RunningCluster(client, datacenter, members);
                }

                error = $"{address} knows no running server of datacenter {datacenter}";
            }

            client.Dispose();
            if (reply.Status == 403 || members is [])
            {
                string advice = !File.Exists(directory.RetiredTokensFile) ? ""
                    : "\nIf a snapshot from before \"init rotate-token\" was restored, run \"consul-fast init sync -restored\".";
                throw new CommandException(
                    $"{address} does not accept {directory.TokenFile} as a management token. {error}".TrimEnd() + advice);
            }

            errors.Add(error);
        }

        throw new CommandException($"The cluster must be running, but no server of datacenter {datacenter} responded:\n    "
            + string.Join("\n    ", errors) + "\nStart the servers, or name a running server with -http-addr. "
            + $"Its certificate must come from {directory.CaFile}. If all servers have lost their data, use \"consul-fast init rebuild\".");
    }

    /// <summary>Returns those addresses at which an agent of this cluster responds, whatever its state. Sends no token.</summary>
    public static async Task<string[]> FindRespondingAsync(ClusterDirectory directory, IEnumerable<string> addresses)
    {
        string?[] responding = await Task.WhenAll(addresses.Distinct().Select(async address =>
        {
            using ConsulClient client =
                CreateClient(directory.CreateClientSettings(address, datacenter: "") with { TlsServerName = "", TokenFile = "" });
            return (await client.GetAsync("/v1/status/leader", new QueryText().Add("stale"))).Status == 0 ? null : address;
        }));
        return [.. responding.OfType<string>()];
    }

    public static ConsulClient CreateClient(ClientSettings settings) =>
        ConsulClient.TryCreate(settings, out ConsulClient? client, out string error) ? client! : throw new CommandException(error);

    /// <param name="action">What the request does, for the error message.</param>
    public static T Read<T>(Reply reply, Func<JsonElement, T> read, string action)
        where T : class =>
        reply.TryRead(read, out T? value, out string error) ? value : throw new CommandException($"Error {action}: {error}");

    /// <param name="action">What the request does, for the error message.</param>
    public static void Check(Reply reply, string action)
    {
        if (reply.Error is { } error) throw new CommandException($"Error {action}: {error}");
    }

    /// <summary>Fails if certificates from this host would not be valid yet on the server.</summary>
    public void CheckClock()
    {
        if (-client.ClockAhead < Validity.ClockTolerance) return;
        throw new CommandException($"This host's clock is {GoDuration.Format(-client.ClockAhead)} ahead of {Settings.Address}, "
            + "so new certificates would not be valid. Correct the clock, and retry.");
    }

    public async Task<ClusterMember[]> ReadMembersAsync(bool wan = false) =>
        Read(await client.GetAsync(MembersPath, new QueryText().AddIf(wan, "wan", "1")), ClusterMember.ReadAll, "listing the members");

    /// <summary>Returns the key that most members encrypt with. It may have been rotated since the cluster was created.</summary>
    public async Task<string> ReadGossipKeyAsync()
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

    /// <summary>Returns the names of the nodes that have a host token.</summary>
    public async Task<string[]> ListJoinedHostsAsync() =>
        [.. (await HostTokenClient.ListAsync(client)).Select(static token => JoinTokenRules.ReadHostToken(token)?.Node).OfType<string>()];

    public async Task<bool> HasLeaderAsync() =>
        (await client.GetAsync("/v1/status/leader")).TryRead(static root => root.Text(), out string? leader, out _) && leader.Length > 0;

    /// <summary>Returns the Raft configuration with each server's health. Fails unless the datacenter has a leader.</summary>
    public async Task<RaftPeer[]> ReadPeersAsync()
    {
        string[] healthy = Read<string[]>(
            await client.GetAsync("/v1/operator/autopilot/state"),
            static state => [.. state.Members("Servers").Where(static each => each.Value.Flag("Healthy")).Select(static each => each.Name)],
            $"reading the health of the servers of {datacenter}");
        return Read<RaftPeer[]>(
            await client.GetAsync("/v1/operator/raft/configuration"),
            root =>
            [
                .. root.Items("Servers").Select(server =>
                    new RaftPeer(server.Text("ID"), server.Text("Node"), server.Flag("Voter"), healthy.Contains(server.Text("ID")))),
            ],
            $"reading the Raft configuration of {datacenter}");
    }

    public async Task RemovePeerAsync(RaftPeer peer)
    {
        Reply reply = await client.DeleteAsync("/v1/operator/raft/peer", new QueryText().Add("id", peer.Id));
        // The leader also removes a server that has left, and may have been faster.
        if (reply.Error is not null && (await ReadPeersAsync()).Any(each => each.Id == peer.Id))
            Check(reply, $"removing {peer.Name} from Raft");
    }

    /// <summary>Erases a member that is not alive from the member lists of all agents.</summary>
    public async Task PruneAsync(string name, bool wan = false) => Check(
        await client.PutAsync($"/v1/agent/force-leave/{QueryText.EscapePath(name)}", new QueryText().Add("prune").AddIf(wan, "wan")),
        $"removing {name} from the gossip pool");

    /// <summary>Changes autopilot's <c>min_quorum</c>, unless an operator has turned it off.</summary>
    /// <param name="choose">Returns the new value for the current one.</param>
    public async Task UpdateMinQuorumAsync(Func<int, int> choose, TextWriter output)
    {
        JsonProperty[] settings = Read<JsonProperty[]>(
            await client.GetAsync(AutopilotPath), static root => [.. root.Members()], "reading min_quorum");
        int current = (int)GetNumber("MinQuorum"), wanted = choose(current);
        if (current == 0 || wanted == current) return;
        using var body = new StringContent(CliJson.Text(writer =>
        {
            writer.WriteStartObject();
            foreach (JsonProperty setting in settings.Where(static setting => setting.Name != "MinQuorum")) setting.WriteTo(writer);
            writer.WriteNumber("MinQuorum", wanted);
            writer.WriteEndObject();
        }));
        string index = GetNumber("ModifyIndex").ToString(CultureInfo.InvariantCulture);
        Reply reply = await client.PutAsync(AutopilotPath, new QueryText().Add("cas", index), body);
        string action = $"setting min_quorum to {wanted}";
        Check(reply, action);
        if (!reply.IsTrue) throw new CommandException($"Error {action}: the autopilot configuration was changed concurrently.");
        output.WriteLine($"Set min_quorum of {datacenter} to {wanted}.");

        ulong GetNumber(string name) => settings.FirstOrDefault(setting => setting.Name == name).Value.Number();
    }

    public void Dispose() => client.Dispose();
}
