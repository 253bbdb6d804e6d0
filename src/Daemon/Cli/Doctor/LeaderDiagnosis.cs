using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Explains a missing leader when the servers' reports cannot be read. Before the first election no ACL token exists, so this check needs
/// only <c>/v1/status/</c>, which requires no token. It adds details from the gossip pool if the token may read them.
/// </summary>
internal sealed class LeaderDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private const int ProbeSeconds = 2;

    /// <summary>Returns whether the server that handles the requests has a Raft configuration. Assumes so if that is unknown.</summary>
    public async Task<bool> IsBootstrappedAsync()
    {
        Reply reply = await client.GetAsync("/v1/status/peers");
        return !reply.TryRead(ReadPeers, out string[]? peers, out _) || peers.Length > 0;
    }

    /// <summary>
    /// Returns whether a small stale read waits for a leader, as on a server that has had none since it started. Each further read would
    /// wait for the whole <c>rpc_hold_timeout</c>.
    /// </summary>
    public async Task<bool> HoldsStaleReadsAsync() =>
        (await client.GetAsync("/v1/config/" + ConfigEntryKinds.ProxyDefaults, new QueryText().Add("stale"), ProbeSeconds)).Status == 0;

    public async Task ReportAsync(bool isBootstrapped)
    {
        if (!diagnosis.IsSelected(Areas.Quorum)) return;
        GossipMember[] pool = client.IsLocalDatacenter ? (await client.ListLanAsync()).Members : [];
        GossipMember[] servers = [.. pool.Where(static each => each is { IsServer: true, IsReadReplica: false, HasLeft: false })];
        if (isBootstrapped) ReportNoLeader(servers);
        else ReportWaiting([.. servers.Where(static each => each.IsAlive)]);
    }

    /// <summary>Reports that the servers have no Raft configuration yet.</summary>
    /// <param name="joined">The names of the live servers; empty if they are unknown.</param>
    /// <param name="expected">The servers' <c>bootstrap_expect</c>; 0 if they have none.</param>
    public void ReportWaiting(string[] joined, int expected)
    {
        const string Start = "Start the other servers, and check retry_join and their gossip port (8301 by default)";
        string cause = joined.Length == 0
            ? $"the servers are waiting until bootstrap_expect of them have joined, or until a running cluster adds them. {Start}"
            : expected == 0 ? $"no server sets bootstrap_expect, which only a new cluster needs. For an existing cluster: {Start}"
            : joined.Length < expected ? $"{joined.Length} of {expected} servers have joined ({NameList.Format(joined)}). {Start}"
            : $"{joined.Length} of {expected} servers have joined. Check that they agree on bootstrap_expect, that their RPC port "
                + "(8300 by default) is reachable, and that their TLS settings match";
        if (expected == 0) cause += $". If the servers have lost their data, prepare them with \"{remedies.FormatLocal("init rebuild")}\"";
        diagnosis.AddCritical(Areas.Quorum, $"the cluster is not bootstrapped yet: {cause}", Remedies.ShowLog);
    }

    /// <summary>Reports that the queried server has no Raft configuration, although another server has one.</summary>
    public void ReportNotAdded(string other) => diagnosis.AddCritical(
        Areas.Quorum, $"the queried server is waiting for the leader to add it to the cluster of {other}. Run doctor on that server");

    private void ReportWaiting(GossipMember[] alive)
    {
        if (Array.Find(alive, static each => each.HasCluster) is { } member)
        {
            ReportNotAdded(member.Name);
            return;
        }

        int expected = alive.Select(static each => each.BootstrapExpect).DefaultIfEmpty().Max();
        ReportWaiting([.. alive.Select(static each => each.Name)], expected);
    }

    private void ReportNoLeader(GossipMember[] servers)
    {
        string[] failed = [.. servers.Where(static each => !each.IsAlive).Select(static each => each.Name)];
        string advice = failed.Length > 0 ? $"Start the failed servers: {NameList.Format(failed)}"
            : "Check that a quorum of servers is running, and that they can reach each other's RPC port (8300 by default)";
        diagnosis.AddCritical(Areas.Quorum, $"there is no leader, so writes are unavailable. {advice}", remedies.FormatForAgent("members"));
    }

    private static string[] ReadPeers(JsonElement root) => [.. root.Items().Select(static each => each.Text())];
}
