using System.Text.Json;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks that all servers are reachable voters that follow one leader, so that any one of them may be restarted.</summary>
internal sealed class QuorumDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    /// <summary>Matches autopilot's default for <c>max_trailing_logs</c>.</summary>
    private const ulong TrailingEntries = 250;

    private readonly string _showState = remedies.FormatForDatacenter("operator autopilot state");

    public async Task RunAsync(SurveyedServer[] servers)
    {
        SurveyedServer[] voters = [.. servers.Where(static each => each.IsVoter)];
        SurveyedServer[] electable = [.. servers.Where(static each => !each.IsReadReplica)];
        int[] expectations = [.. electable.Where(static each => each.IsAlive).Select(static each => each.BootstrapExpect)];
        if (voters.Length == 0)
        {
            foreach (SurveyedServer server in servers.Where(static each => each.IsDisconnected))
                ReportDisconnected(server, risk: "");
            string[] joined = [.. electable.Where(static each => each.IsAlive).Select(static each => each.Name)];
            var election = new LeaderDiagnosis(client, diagnosis, remedies);
            if (Array.Find(servers, static each => each.LastIndex > 0) is { } member) election.ReportNotAdded(member.Name);
            else election.ReportWaiting(joined, expectations.DefaultIfEmpty().Max());
            return;
        }

        int reachable = voters.Count(static each => each.IsReachable), quorum = (voters.Length / 2) + 1;
        int failureTolerance = reachable - quorum;
        bool hasLeader = servers.Any(static each => each.Leader.Length > 0);
        SurveyedServer[] replacements = [.. voters.Select(voter => FindReplacement(voter, servers)).OfType<SurveyedServer>()];
        bool needsReplacements = hasLeader && failureTolerance < 0 && failureTolerance + replacements.Length >= 0;
        if (needsReplacements)
        {
            failureTolerance += replacements.Length;
            ReportNeeded(replacements, failureTolerance);
        }
        else if (!hasLeader && DescribeBlockedElection(voters, servers) is { } cause)
        {
            ReportLostQuorum(voters, cause);
            failureTolerance = -1;
        }
        else if (reachable < quorum)
        {
            ReportLostQuorum(voters, $"{reachable} of {voters.Length} voters reachable, {quorum} required");
        }
        else if (!hasLeader)
        {
            const string Message = "no leader, although a quorum of servers is reachable; check the server logs";
            diagnosis.AddCritical(Areas.Quorum, Message, remedies.FormatForAgent("monitor", "-log-level=DEBUG"));
        }
        else if (reachable == voters.Length && diagnosis.IsSelected(Areas.Quorum))
        {
            await ConfirmVotersAsync(voters);
        }

        // A voter that has been replaced cannot be started, and can be removed only by a leader whose quorum does not need it.
        bool isRemovable = hasLeader && !needsReplacements;
        foreach (SurveyedServer server in servers.Except(needsReplacements ? replacements : []))
        {
            if (isRemovable || FindReplacement(server, servers) is null) CheckMembership(server, failureTolerance);
        }

        CheckReplication([.. servers.Where(static each => each.Error.Length == 0)]);
        string[] present = [.. electable.Where(static each => each.InRaft || each.IsAlive).Select(static each => each.Name)];
        await new ServerCountDiagnosis(client, diagnosis, remedies).RunAsync(present, expectations, failureTolerance);
    }

    /// <summary>Returns the server that started empty, with a new ID, at a voter's address, and so votes in its place.</summary>
    private static SurveyedServer? FindReplacement(SurveyedServer voter, SurveyedServer[] servers) =>
        voter is { IsVoter: true, IsReachable: false }
            ? Array.Find(servers, other => !other.InRaft && (other.IsUnproven || other.Leader.Length > 0) && other.Address == voter.Address)
            : null;

    /// <summary>Reports servers that the leader cannot add, because it would first have to remove voters that it needs.</summary>
    private void ReportNeeded(SurveyedServer[] replacements, int failureTolerance) => diagnosis.AddCritical(
        Areas.Quorum,
        $"the quorum depends on {NameList.Format([.. replacements.Select(static each => each.Name)])}, which took a voter's address with a "
        + $"new node ID{ServerCountDiagnosis.DescribeRisk(failureTolerance)}. Add a server, so that the leader can replace that voter",
        _showState);

    /// <summary>Returns why a reachable quorum cannot elect a leader, or null if there is no such quorum or it can.</summary>
    private static string? DescribeBlockedElection(SurveyedServer[] voters, SurveyedServer[] servers)
    {
        SurveyedServer[] voting = [.. voters.Select(voter => FindReplacement(voter, servers) ?? voter)];
        string[] unproven = [.. voting.Where(static each => each.IsUnproven).Select(static each => each.Name)];
        // A server that has restarted knows an absent voter only by its ID.
        string[] absent = [.. voting.Where(static each => !each.IsReachable)
            .Select(static each => each.Name == each.Id ? $"{each.Address} ({each.Id})" : each.Name)];
        int grants = voting.Length - absent.Length;
        return grants > voting.Length / 2 && !ElectionRule.IsWon(voting.Length, grants, grants - unproven.Length)
            ? $"{NameList.Format(unproven)} started without data, so only {NameList.Format(absent)} may have the latest writes" : null;
    }

    /// <summary>Offers a recovery only if no missing voter is running, because a recovery discards what those voters have.</summary>
    private void ReportLostQuorum(SurveyedServer[] voters, string cause)
    {
        string message = $"quorum lost, writes are unavailable: {cause}";
        string[] running = [.. voters.Where(static each => each.IsDisconnected).Select(static each => each.Name)];
        if (running.Length > 0)
        {
            diagnosis.AddCritical(Areas.Quorum, $"{message}. Repair the connections to the running servers: {NameList.Format(running)}");
            return;
        }

        diagnosis.AddCritical(
            Areas.Quorum, $"{message}. Start the missing servers. Recover without them only if they are permanently lost",
            remedies.FormatForDatacenter("operator raft recover"));
    }

    /// <summary>Reports a server that is running, or has only just stopped, but does not reply to RPCs.</summary>
    private void ReportDisconnected(SurveyedServer server, string risk)
    {
        string advice = TlsErrors.ExplainBetweenAgents(server.Error) is { } cause ? $"It is running, but TLS fails. {cause}"
            : $"Gossip reports it as alive. Unless it has just stopped, check its log, the route to {server.Address} and the TLS settings";
        diagnosis.AddCause(Areas.Quorum, $"{server.Name} is unreachable ({server.Error}){risk}. {advice}");
    }

    /// <summary>
    /// Compares the voters with the leader's Raft configuration. A server that was removed while it was down still lists itself as a
    /// voter until it has caught up.
    /// </summary>
    private async Task ConfirmVotersAsync(SurveyedServer[] voters)
    {
        Reply reply = await client.GetAsync("/v1/operator/raft/configuration");
        if (!reply.TryRead(ReadVoterIds, out string[]? confirmed, out string error))
        {
            diagnosis.MarkUnknown([Areas.Quorum], error, "operator:read");
            return;
        }

        foreach (SurveyedServer server in voters.Where(each => !confirmed.Contains(each.Id)))
            diagnosis.AddWarning(Areas.Quorum, $"{server.Name} is not a voter in the leader's Raft configuration", _showState);
    }

    private static string[] ReadVoterIds(JsonElement root) =>
        [.. root.Items("Servers").Where(static each => each.Flag("Voter")).Select(static each => each.Text("ID"))];

    /// <param name="failureTolerance">The number of further voters that may fail; negative if quorum is lost.</param>
    private void CheckMembership(SurveyedServer server, int failureTolerance)
    {
        string tlsProblem = TlsErrors.ExplainBetweenAgents(server.Error) is { } cause ? $". {cause}" : "";
        if (server is { InRaft: false, IsAlive: true })
        {
            string error = server.IsReachable ? "" : $" ({server.Error}){tlsProblem}";
            diagnosis.AddWarning(
                Areas.Quorum,
                $"{server.Name} is in the gossip pool but is not a Raft peer yet; the leader retries {server.Address} every minute{error}",
                _showState);
        }
        else if (server is { InRaft: true, IsReachable: false, IsReadReplica: true, IsVoter: false })
        {
            diagnosis.AddWarning(Areas.Quorum, $"the read replica {server.Name} is unreachable ({server.Error}){tlsProblem}", _showState);
        }
        else if (server is { InRaft: true, IsDisconnected: true })
        {
            ReportDisconnected(server, ServerCountDiagnosis.DescribeRisk(failureTolerance));
        }
        else if (server is { InRaft: true, IsReachable: false })
        {
            string risk = ServerCountDiagnosis.DescribeRisk(failureTolerance);
            string advice = failureTolerance < 0 ? "Start it" : "Start it, or remove it if it is permanently lost";
            string remedy = failureTolerance < 0
                ? "" : remedies.FormatForDatacenter("operator raft remove-peer", ShellText.Command($"-id={server.Id}"));
            diagnosis.AddCritical(Areas.Quorum, $"{server.Name} is unreachable ({server.Error}){risk}. {advice}", remedy);
        }
        else if (server is { IsReadReplica: true, IsVoter: true })
        {
            diagnosis.AddWarning(
                Areas.Quorum,
                $"the read replica {server.Name} is still a voter, but cannot become the leader; "
                + "it is demoted once the other voters have a healthy quorum and satisfy min_quorum",
                _showState);
        }
        else if (server is { InRaft: true, IsVoter: false, IsReadReplica: false })
        {
            diagnosis.AddWarning(
                Areas.Quorum,
                $"{server.Name} is a non-voter and adds no failure tolerance; it is promoted once healthy for server_stabilization_time",
                _showState);
        }
    }

    private void CheckReplication(SurveyedServer[] servers)
    {
        ulong newest = servers.Select(static each => each.LastIndex).DefaultIfEmpty().Max();
        string[] leaders = [.. servers.Select(static each => each.Leader).Where(static leader => leader.Length > 0).Distinct()];
        if (leaders.Length > 1)
            diagnosis.AddWarning(Areas.Quorum, $"the servers follow different leaders: {string.Join(", ", leaders)}", _showState);
        foreach (SurveyedServer server in servers)
        {
            if (leaders.Length > 0 && server.Leader.Length == 0)
                diagnosis.AddWarning(Areas.Quorum, $"{server.Name} is not following the leader yet", _showState);
            else if (newest - server.LastIndex > TrailingEntries)
                diagnosis.AddWarning(Areas.Quorum, $"{server.Name} is {newest - server.LastIndex} log entries behind", _showState);
            else if (leaders.Length > 0 && server.IsUnproven)
                diagnosis.AddWarning(Areas.Quorum, $"{server.Name} started without data, and has not caught up yet", _showState);
        }
    }
}
