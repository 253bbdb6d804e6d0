using System.Net;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Build;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// Formats the configuration of the new hosts of one datacenter. It has the values of the <see cref="Preset"/> instead of its name, which
/// an older binary would reject after a rollback.
/// </summary>
/// <param name="Cluster">The cluster, including the new hosts.</param>
/// <param name="DataDirectory">The value of <c>-data-dir</c>; empty for the default.</param>
internal sealed record AgentConfigText(ClusterDescription Cluster, string Datacenter, string GossipKey, string DataDirectory)
{
    public const string PackageDataDirectory = "/var/lib/consul-fast";

    private static readonly string s_dynamicUpdates = $$"""

        # Envoy sidecars get new certificates and intentions without closing their connections.
        xds { dynamic_updates = {{SecuredSettings.Format("xds.dynamic_updates")}} }

        """;

    /// <summary>Whether the hosts use API version 1.21. Otherwise the key is omitted, because older binaries do not know it.</summary>
    public bool UsesNewestApi { get; init; } = true;

    private bool IsSecondary => Datacenter != Cluster.Primary.Name;

    public static string FormatAddresses(IEnumerable<IPAddress> addresses) =>
        $"[{string.Join(", ", addresses.Select(static address => $"\"{address}\""))}]";

    /// <summary>Formats a host's <c>audit.hcl</c>.</summary>
    /// <param name="dataDirectory">The host's <c>data_dir</c>.</param>
    public static string FormatAudit(string dataDirectory) => $$"""
        # Created by "consul-fast init". Records who changed what, and who was denied.
        audit {
          enabled = true
          sink "file" {
            path             = {{GoText.Quote($"{dataDirectory}/audit.json")}}
            rotate_duration  = "24h"
            rotate_max_files = 30
          }
        }

        """;

    /// <summary>Formats a host's <c>agent.hcl</c>. It never lets a server form a cluster; see <see cref="BootstrapText"/>.</summary>
    public string FormatAgent(NewHost host) =>
        FormatCommon(host) + (Cluster.UsesDynamicUpdates ? s_dynamicUpdates : "") + (UsesNewestApi ? FormatApiVersion() : "")
        + (host.IsServer ? FormatServer(host) : Cluster.ServesStaleDns ? FormatStaleDns() : "")
        + (IsSecondary ? $"\nprimary_datacenter = \"{Cluster.Primary.Name}\"\n" : "")
        + (host.IsServer && Cluster.Datacenters.Count > 1 ? $"retry_join_wan = {FormatAddresses(Cluster.GetWanPeers(Datacenter))}\n" : "");

    /// <summary>Returns a host's <c>data_dir</c>.</summary>
    public string GetDataDirectory(NewHost host)
    {
        string path = DataDirectory.Length > 0 ? DataDirectory : host.IsLoopback ? "data" : PackageDataDirectory;
        return Path.IsPathRooted(path) ? path : ConfigDirectoryPaths.Prefix + path;
    }

    private string FormatCommon(NewHost host) => $$"""
        # Created by "consul-fast init". This file holds secrets. Add your own settings in other .hcl files in this directory.
        node_name  = "{{host.Name}}"
        datacenter = "{{Datacenter}}"
        data_dir   = {{GoText.Quote(GetDataDirectory(host))}}

        bind_addr      = "{{host.Address}}"
        retry_join     = {{FormatAddresses(Cluster.Get(Datacenter).Addresses.Except([host.Address]))}}
        retry_interval = {{SecuredSettings.Format("retry_interval")}}

        # Plain HTTP (8500) and DNS (8600) are for programs on this machine. Other machines use HTTPS.
        client_addr = "{{(host.IsLoopback ? host.Address : IPAddress.Loopback)}}"
        addresses {
          https = "{{host.Address}}"
        }
        ports {
          https = {{SecuredSettings.Format("ports.https")}}
        }

        # The gossip key. After the first start, the agent uses the keyring in its data directory.
        encrypt = "{{GossipKey}}"

        # Agents authenticate each other with certificates. HTTPS clients need only the CA certificate and a token.
        ca_file                = "{{ConfigDirectoryPaths.Prefix}}{{ClusterCa.HostCaFile}}"
        cert_file              = "{{ConfigDirectoryPaths.Prefix}}{{ClusterCa.HostCertificateFile}}"
        key_file               = "{{ConfigDirectoryPaths.Prefix}}{{ClusterCa.HostKeyFile}}"
        verify_incoming_rpc    = {{SecuredSettings.Format("verify_incoming_rpc")}}
        verify_outgoing        = {{SecuredSettings.Format("verify_outgoing")}}
        verify_server_hostname = {{SecuredSettings.Format("verify_server_hostname")}}

        acl {
          enabled                  = {{SecuredSettings.Format("acl.enabled")}}
          default_policy           = {{SecuredSettings.Format("acl.default_policy")}}
          enable_token_persistence = {{SecuredSettings.Format("acl.enable_token_persistence")}}{{FormatEscapeHatches()}}
          tokens {
            # Registers this node.
            agent = "{{host.AgentToken}}"
            # Reads nodes and services for DNS queries.
            dns = "{{host.DnsToken}}"
            # Gives access to this agent only, even while the servers are unreachable.
            agent_recovery = "{{host.RecoveryToken}}"
        {{(host.IsServer && IsSecondary ? FormatReplication(host) : "  }")}}
        }

        connect {
          enabled = {{SecuredSettings.Format("connect.enabled")}}
        }

        telemetry {
          prometheus_retention_time = {{SecuredSettings.Format("telemetry.prometheus_retention_time")}}
          disable_hostname          = {{SecuredSettings.Format("telemetry.disable_hostname")}}
        }

        """;

    private string FormatEscapeHatches() =>
        Cluster.RestrictsEscapeHatches ? $"\n  restrict_escape_hatches  = {SecuredSettings.Format("acl.restrict_escape_hatches")}" : "";

    /// <summary>Formats the end of the <c>acl</c> block's content on a server of a secondary datacenter.</summary>
    private static string FormatReplication(NewHost host) => $$"""
            # Replicates ACLs and config entries from the primary datacenter. It can read and change every token.
            replication = "{{host.ReplicationToken}}"
          }
          enable_token_replication = true
        """;

    private static string FormatApiVersion() => $"""

        # The Consul version to behave as where versions conflict. Programs written for Consul 1.10 may need "{ApiVersion.V110}".
        api_version = {SecuredSettings.Format("api_version")}

        """;

    private static string FormatStaleDns() => $$"""

        # While no server is available, DNS serves its last results up to this age.
        dns_config { stale_if_error = {{SecuredSettings.Format("dns_config.stale_if_error")}} }

        """;

    private string FormatServer(NewHost host) => $$"""

        server = true{{(host.IsVoter ? "" : "\nread_replica = true")}}
        ui_config {
          enabled = {{SecuredSettings.Format("ui_config.enabled")}}
        }

        # Detects a failed leader in about a second. Raise the value if slow hosts cause needless elections.
        performance {
          raft_multiplier = {{SecuredSettings.Format("performance.raft_multiplier")}}
        }

        """ + (host.IsVoter && Cluster.Get(Datacenter).SchedulesSnapshots ? FormatSnapshotSchedule(host) : "");

    private string FormatSnapshotSchedule(NewHost host) => $$"""

        # Copy these snapshots off the host regularly.
        snapshot_schedule {
          path     = {{GoText.Quote(Preset.GetSnapshotPath(GetDataDirectory(host)))}}
          interval = {{SecuredSettings.Format("snapshot_schedule.interval")}}
          retain   = {{SecuredSettings.Format("snapshot_schedule.retain")}}
        }

        """;
}
