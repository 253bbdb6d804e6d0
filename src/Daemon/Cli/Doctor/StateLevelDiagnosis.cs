using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Reports the cluster's state level, its effect on a failover, and the servers that hold it back or are kept out by it.</summary>
internal static class StateLevelDiagnosis
{
    public static void Check(SurveyedServer[] servers, Diagnosis diagnosis, Remedies remedies)
    {
        if (servers.Any(static each => each.IgnoresIdempotencyKeys))
        {
            diagnosis.AddWarning(
                Areas.Versions,
                $"applications send an Idempotency-Key, which is ignored below state level {WriteId.Level}, so a retry can be applied "
                + "twice. Raise the level once no server has to return to Consul or to a release below that level",
                remedies.FormatForDatacenter("operator raft raise-level", $"{WriteId.Level}"));
        }

        DescribeFailover([.. servers.Where(static each => each.IsVoter && each.RaftMultiplier > 0)], diagnosis, remedies);
        // Only a server with a state level reports the levels of the others.
        SurveyedServer[] known = [.. servers.Where(static each => each.MaxStateLevel is not null)];
        if (known.Length == 0) return;
        int level = servers.Max(static each => each.StateLevel);
        string supported = string.Join(", ", known.Select(static each => $"{each.Name} {each.MaxStateLevel}"));
        string summary = $"the cluster has state level {level} (highest supported: {supported})";
        string caps = string.Join(", ", known.Where(static each => each.StateLevelCap is not null)
            .Select(static each => $"{each.StateLevelCap} on {each.Name}"));
        if (caps.Length > 0) summary += $"; max_state_level is {caps}";
        if (known.Any(each => each.IsAlive && each.MaxStateLevel < level))
        {
            diagnosis.AddWarning(Areas.Versions, $"{summary}. Servers below the cluster's level are kept out of Raft, "
                + "and a voter among them counts as failed; upgrade or stop them");
        }
        else if (known.Any(static each => each.InRaft && each.MaxStateLevel < StateFeature.SupportedLevel))
        {
            diagnosis.AddAdvisory(Areas.Versions, $"{summary}. The level cannot rise above what all servers support");
        }
        else if (caps.Length > 0 || level is > 0 and < StateFeature.SupportedLevel)
        {
            diagnosis.AddNote(Areas.Versions, summary);
        }
        else if (level > 0)
        {
            diagnosis.AddDetail(Areas.Versions, summary);
        }
    }

    /// <summary>Names the settings that <c>init</c> would have chosen, and their price. The defaults are no problem.</summary>
    private static void DescribeFailover(SurveyedServer[] voters, Diagnosis diagnosis, Remedies remedies)
    {
        // Fewer voters cannot fail over.
        if (voters.Length < 3) return;
        if (voters.Max(static each => each.StateLevel) < WriteId.Level)
        {
            diagnosis.AddNote(
                Areas.Versions,
                $"below state level {WriteId.Level}, a write waits up to 16 s for a dead server, and then fails. To have it retried, run `"
                + remedies.FormatForDatacenter("operator raft raise-level", $"{WriteId.Level}")
                + "`. No server can return to Consul afterwards");
        }

        int multiplier = voters.Min(static each => each.RaftMultiplier);
        if (multiplier >= KeyDefaults.Int("performance.raft_multiplier"))
        {
            diagnosis.AddNote(
                Areas.Versions,
                $"replacing a dead leader takes {multiplier} to {2 * multiplier} s. With performance.raft_multiplier = 1 it takes "
                + "1 to 2 s, but a leader that pauses for a second is replaced too");
        }
    }
}
