using System.Net;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>Formats the configuration files that <c>init</c> writes.</summary>
/// <param name="JoinAddresses">The servers' addresses.</param>
/// <param name="DataDirectory">The value of <c>-data-dir</c>; empty for the default.</param>
internal sealed record AgentConfigText(string Datacenter, string GossipKey, IReadOnlyList<string> JoinAddresses, string DataDirectory)
{
    public const int HttpsPort = 8501;
    public const string PackageDataDirectory = "/var/lib/consul-fast";
    public const string CaFile = "tls/ca.pem";
    public const string CertificateFile = "tls/agent.pem";
    public const string KeyFile = "tls/agent-key.pem";

    /// <summary>The number of servers that form a new cluster; 0 for hosts that join a running cluster.</summary>
    public int InitialServers { get; init; }

    /// <summary>Whether the hosts use API version 1.21. Otherwise the key is omitted, because older binaries do not know it.</summary>
    public bool UsesNewestApi { get; init; } = true;

    /// <summary>Formats a host's <c>agent.hcl</c>.</summary>
    public string FormatAgent(NewHost host) =>
        FormatCommon(host) + (UsesNewestApi ? FormatApiVersion() : "") + (host.IsServer ? FormatServer() : "");

    /// <summary>Formats the <c>bootstrap.hcl</c> of the initial servers.</summary>
    public static string FormatBootstrap(string managementToken, IReadOnlyList<NewHost> hosts) => $$"""
        # The first leader creates these tokens. Once the cluster has a leader, this file can be deleted from the servers.
        # Keep a copy: it is needed again to rebuild the cluster from a snapshot.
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

    private string FormatCommon(NewHost host) => $$"""
        # Created by "consul-fast init". This file holds secrets. Add your own settings in other .hcl files in this directory.
        node_name  = "{{host.Name}}"
        datacenter = "{{Datacenter}}"
        data_dir   = {{GoText.Quote(GetDataDirectory(host))}}

        {{FormatBind(host)}}
        retry_join     = [{{string.Join(", ", JoinAddresses.Where(other => other != $"{host.Address}").Select(GoText.Quote))}}]
        retry_interval = "5s"

        # Plain HTTP (8500) and DNS (8600) are for programs on this machine. Other machines use HTTPS.
        client_addr = "{{(host.IsLoopback ? host.Address : IPAddress.Loopback)}}"
        addresses {
          https = "{{host.Address}}"
        }
        ports {
          https = {{HttpsPort}}
        }

        # The gossip key. After the first start, the agent uses the keyring in its data directory.
        encrypt = "{{GossipKey}}"

        # Agents authenticate each other with certificates. HTTPS clients need only the CA certificate and a token.
        ca_file                = "{{ConfigDirectoryPaths.Prefix}}{{CaFile}}"
        cert_file              = "{{ConfigDirectoryPaths.Prefix}}{{CertificateFile}}"
        key_file               = "{{ConfigDirectoryPaths.Prefix}}{{KeyFile}}"
        verify_incoming_rpc    = true
        verify_outgoing        = true
        verify_server_hostname = true

        acl {
          enabled                  = true
          default_policy           = "deny"
          enable_token_persistence = true
          tokens {
            # Registers this node.
            agent = "{{host.AgentToken}}"
            # Reads nodes and services for DNS queries.
            dns = "{{host.DnsToken}}"
            # Gives access to this agent only, even while the servers are unreachable.
            agent_recovery = "{{host.RecoveryToken}}"
          }
        }

        connect {
          enabled = true
        }

        telemetry {
          prometheus_retention_time = "60s"
          disable_hostname          = true
        }

        """;

    public static string FormatBind(NewHost host) => $"bind_addr      = \"{host.Address}\"";

    private static string FormatApiVersion() => $"""

        # The Consul version to behave as where versions conflict. Programs written for Consul 1.10 may need "{ApiVersion.V110}".
        api_version = "{ApiVersion.V121}"

        """;

    private string FormatServer()
    {
        string text = """

            server = true
            ui_config {
              enabled = true
            }

            # Detects a failed leader in about a second. Raise the value if slow hosts cause needless elections.
            performance {
              raft_multiplier = 1
            }

            """;
        return InitialServers == 0 ? text : text + $$"""

            # These settings apply when a new cluster is formed. Autopilot removes no dead server below min_quorum.
            bootstrap_expect = {{InitialServers}}
            autopilot {
              min_quorum = {{InitialServers}}
            }

            """;
    }

    private string GetDataDirectory(NewHost host)
    {
        string path = DataDirectory.Length > 0 ? DataDirectory : host.IsLoopback ? "data" : PackageDataDirectory;
        return Path.IsPathRooted(path) ? path : ConfigDirectoryPaths.Prefix + path;
    }
}
