using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// Formats <c>bootstrap.hcl</c>, the only file that lets empty servers form a cluster. An empty server cannot tell a lost cluster from an
/// unreachable one, so this file is written only for a new or rebuilt datacenter.
/// </summary>
internal static class BootstrapText
{
    private const string ResumePeerings = """

        # Set this to false in a rehearsal, which would otherwise take over the peerings of the running cluster.
        restore_resumes_peerings = true

        """;

    /// <summary>Formats the file of the first servers of the primary datacenter.</summary>
    public static string FormatPrimary(string managementToken, IReadOnlyList<NewHost> hosts) =>
        FormatNew(hosts.Count(static host => host.IsVoter), StateFeature.SupportedLevel) + $$"""

        # The first leader creates these tokens.
        acl {
          tokens {
            initial_management = "{{managementToken}}"
          }
          initial_tokens {
            agent = {
        {{string.Join('\n', hosts.Select(static host => $"      \"{host.Name}\" = \"{host.AgentToken}\""))}}
            }
            dns = {
        {{string.Join('\n', hosts.Select(static host => $"      \"{host.Name}\" = \"{host.DnsToken}\""))}}
            }
          }
        }

        """;

    /// <summary>Formats the settings of the first servers of any datacenter.</summary>
    /// <param name="level">The initial state level. It is written even if it is the default, which earlier releases do not share.</param>
    public static string FormatNew(int voters, int level) => FormatExpect(voters) + $$"""

        # Autopilot removes no dead server below min_quorum.
        autopilot {
          min_quorum = {{voters}}
        }

        # Consul servers can join only at level 0, which lacks the newer features.
        initial_state_level = {{level}}

        """;

    /// <summary>Formats the file of servers that start from a snapshot. They count only servers with the same snapshot as peers.</summary>
    /// <remarks>After a rollback, an earlier release reads this file, so it has only the settings that the snapshot needs.</remarks>
    public static string FormatRebuild(int voters, bool hasPeerings) => FormatExpect(voters) + $"""
        restore = "{ConfigDirectoryPaths.Prefix}{HostDirectory.SnapshotFile}"

        """ + (hasPeerings ? ResumePeerings : "");

    private static string FormatExpect(int voters) => $"""
        # This file lets empty servers form a new cluster. Delete it from the servers once they have a leader.
        bootstrap_expect = {voters}

        """;
}
