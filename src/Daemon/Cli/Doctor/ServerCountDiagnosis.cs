namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Compares the number of servers with <c>bootstrap_expect</c>. Autopilot removes a dead server from the Raft configuration within
/// seconds, and the smaller cluster then passes every other check.
/// </summary>
internal sealed class ServerCountDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    /// <param name="present">The servers that are Raft peers or are about to become peers.</param>
    /// <param name="expectations">The live servers' <c>bootstrap_expect</c> values, where known; 0 for a server without one.</param>
    /// <param name="failureTolerance">The number of further voters that may fail.</param>
    public async Task RunAsync(string[] present, int[] expectations, int failureTolerance)
    {
        if (!diagnosis.IsSelected(Areas.Quorum)) return;
        int expected = FindExpected(expectations);
        if (expected > 0 && present.Length >= expected) return;
        GossipMember[] members = await ListServerMembersAsync();
        // Consul and earlier versions publish the value only in their gossip tags.
        if (expected == 0) expected = FindExpected(members.Where(static each => each.IsAlive).Select(static each => each.BootstrapExpect));
        if (present.Length >= expected) return;
        string[] departed = [.. members.Select(static each => each.Name).Except(present).Order(StringComparer.Ordinal)];
        string names = departed.Length > 0 ? $" (left or failed: {string.Join(", ", departed)})" : "";
        // If the agent lists exactly the present servers, none has gone recently: the cluster was shrunk and the setting remained.
        bool isShrunk = departed.Length == 0 && members.Length == present.Length;
        diagnosis.Add(new Finding(
            Areas.Quorum, failureTolerance <= 0 ? Severity.Critical : isShrunk ? Severity.Advisory : Severity.Warning,
            $"the cluster has {present.Length} of the {expected} servers in bootstrap_expect{names}{DescribeRisk(failureTolerance)}. "
            + "Start or replace the missing servers, or lower bootstrap_expect if they were removed on purpose, which needs a restart",
            remedies.FormatForAgent("members")));
    }

    public static string DescribeRisk(int failureTolerance) => failureTolerance == 0 ? "; one more failure stops writes" : "";

    /// <summary>Uses the lowest value, so that the rolling restart that lowers <c>bootstrap_expect</c> can proceed.</summary>
    private static int FindExpected(IEnumerable<int> expectations) => expectations.Where(static each => each > 0).DefaultIfEmpty().Min();

    /// <summary>Returns the servers in the agent's LAN pool. The list only adds detail, so it is empty if it cannot be read.</summary>
    private async Task<GossipMember[]> ListServerMembersAsync() => !client.IsLocalDatacenter ? []
        : [.. (await client.ListLanAsync()).Members.Where(static each => each.IsServer && !each.IsReadReplica)];
}
