using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks whether the agent has joined the cluster and can reach a server, and explains why not.</summary>
internal sealed class MembershipDiagnosis(Diagnosis diagnosis, Remedies remedies)
{
    private const string RenewNodeId = "stop the agent, delete node-id in its data directory or change node_id, and start it again";

    /// <param name="leader">The response to <c>/v1/status/leader</c>, which needs no token and which a client forwards to a server.</param>
    /// <param name="agent">Null if the token may not read the agent.</param>
    /// <returns>Whether the agent can reach a server.</returns>
    public bool Run(Reply leader, AgentInfo? agent, bool isLocalDatacenter)
    {
        if (leader.Error is { } error)
        {
            if (HasNoServers(error))
            {
                ReportNoServers(agent);
                return false;
            }

            if (leader.Status == 500 && isLocalDatacenter && agent is not { IsServer: true } && !RpcErrors.MentionsNoLeader(error))
            {
                string advice = TlsErrors.ExplainBetweenAgents(error) ?? "Check that the servers are running, that their RPC port "
                    + "(8300 by default) is reachable, and that the agent's TLS settings match the servers' settings";
                string message = $"{agent?.Node ?? "the agent"} cannot send RPCs to the servers: {error}. {advice}";
                diagnosis.AddCause(Areas.Membership, message, Remedies.ShowLog);
                return false;
            }

            if (leader.Status != 500 || !isLocalDatacenter)
            {
                diagnosis.MarkUnknown([Areas.Membership], error);
                return true;
            }
        }

        diagnosis.MarkChecked(Areas.Membership);
        if (agent is { JoinError.Length: > 0 })
        {
            // A single server works while its peers are not up yet. A peer that rejects it is running, so the cluster is split.
            bool hasLeader = leader.TryRead(static root => root.Text(), out string? address, out _) && address.Length > 0;
            diagnosis.Add(new Finding(
                Areas.Membership, !hasLeader ? Severity.Cause : IsRejected(agent.JoinError) ? Severity.Warning : Severity.Advisory,
                $"{agent.Node} has not joined another agent: {ExplainJoinError(agent.JoinError)}", Remedy: ""));
        }

        return true;
    }

    /// <summary>Reports the live members that share a node ID. A Consul agent, or an earlier version, may have admitted them.</summary>
    public void CheckNodeIds(IEnumerable<GossipMember> members)
    {
        foreach (IGrouping<string, GossipMember> same in members.Where(static each => each.IsAlive).GroupBy(static each => each.Id))
        {
            if (same.Count() == 1) continue;
            string names = NameList.Format([.. same.Select(static each => each.Name)]);
            diagnosis.AddWarning(Areas.Membership, $"{names} have the same node ID, {same.Key}. On each cloned host, {RenewNodeId}");
        }
    }

    /// <summary>Reports blocked UDP. The members stay alive through TCP probes, so nothing else shows the problem.</summary>
    public void CheckUdp(AgentInfo agent)
    {
        Report(Areas.Membership, agent.LanUdpUnreachable, "LAN gossip port (8301 by default)");
        Report(Areas.Federation, agent.WanUdpUnreachable, "WAN gossip port (8302 by default)");

        void Report(string area, string[] members, string port)
        {
            if (members.Length == 0) return;
            diagnosis.AddWarning(
                area,
                $"{agent.Node} reaches {NameList.Format(members)} over TCP but not over UDP, which delays membership changes and events. "
                + $"Allow UDP in both directions on the {port}");
        }
    }

    private static bool HasNoServers(string error) => error.Contains(RpcErrors.NoServers, StringComparison.Ordinal);

    private void ReportNoServers(AgentInfo? agent)
    {
        if (agent is null)
        {
            diagnosis.AddCause(
                Areas.Membership,
                "the agent knows no server. The usual causes are stopped servers, a wrong retry_join address, a blocked gossip port (8301 "
                + "by default), a wrong gossip key (encrypt) and a cloned node ID. To see the join error, read the agent's log or pass its "
                + "recovery token",
                Remedies.ShowLog);
        }
        else if (agent.HasPeers)
        {
            diagnosis.AddCause(
                Areas.Membership,
                $"{agent.Node} has joined the gossip pool, but no server in it is alive. Start the servers or restore the network to them",
                remedies.FormatForAgent("members"));
        }
        else if (agent.JoinError.Length > 0)
        {
            diagnosis.AddCause(Areas.Membership, $"{agent.Node} cannot join the cluster: {ExplainJoinError(agent.JoinError)}");
        }
        else if (agent.RetryJoin.Length == 0)
        {
            diagnosis.AddCause(
                Areas.Membership, $"{agent.Node} has not joined a cluster. Set retry_join to the servers' addresses, or join manually",
                remedies.FormatForAgent("join", "SERVER_ADDRESS"));
        }
        else
        {
            JoinEntry[] entries = [.. agent.RetryJoin.Select(JoinEntry.Parse).OfType<JoinEntry>()];
            string cause = entries.Length == 0
                ? "check that these are the servers' addresses and that their gossip port (8301 by default) is reachable"
                : Array.Find(entries, static entry => entry.Error is not null)?.Error
                    ?? "cloud auto-join has found no server; search the log for \"Cannot discover address\" and \"Discovered servers\"";
            diagnosis.AddCause(
                Areas.Membership, $"{agent.Node} has not joined the cluster through {string.Join(", ", agent.RetryJoin)}: {cause}",
                Remedies.ShowLog);
        }
    }

    private static string ExplainJoinError(string error) =>
        IsWrongKey(error) ? $"its gossip key differs from the cluster's key ({error}). {DescribeKeyChange("Set encrypt to that key")}"
        : IsKeyMissing(error) ? $"the cluster encrypts gossip, but the agent has no key ({error}). Set encrypt to the cluster's key"
        : IsPeerUnencrypted(error) ? $"the agent encrypts gossip, but the join address does not, or is not a gossip port ({error}). "
            + DescribeKeyChange("Correct the port in retry_join, or remove encrypt")
        : IsIdInUse(error) ? $"another agent has its node ID ({error}). If this host is a clone, {RenewNodeId}"
        : IsWrongDatacenter(error) ? $"the join address belongs to another datacenter ({error}). Correct datacenter or retry_join"
        : $"{error}. Check the addresses in retry_join, that the servers are running, and that their gossip port is reachable";

    /// <summary>A keyring file that has been used with another member takes precedence over <c>encrypt</c>.</summary>
    private static string DescribeKeyChange(string change) =>
        $"{change}, and restart the agent. If the error remains, delete serf/*.keyring in its data directory and restart it again";

    private static bool IsRejected(string error) =>
        IsWrongKey(error) || IsKeyMissing(error) || IsPeerUnencrypted(error) || IsWrongDatacenter(error) || IsIdInUse(error)
        || error.Contains("part of wrong cluster", StringComparison.Ordinal);

    private static bool IsIdInUse(string error) => error.Contains("has conflicting node ID", StringComparison.Ordinal);

    private static bool IsWrongKey(string error) => error.Contains("No installed keys could decrypt", StringComparison.Ordinal);

    private static bool IsKeyMissing(string error) => error.Contains("encryption is not configured", StringComparison.Ordinal);

    private static bool IsPeerUnencrypted(string error) => error.Contains("remote state is not encrypted", StringComparison.Ordinal);

    private static bool IsWrongDatacenter(string error) => error.Contains("part of wrong datacenter", StringComparison.Ordinal);
}
