using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>Converts the settings from the servers to config file keys. Empty strings are treated as unset.</summary>
internal static class AutoConfigSource
{
    /// <summary>
    /// Servers may send only plain join addresses. A cloud auto-join entry could run a command or disclose this host's credentials, and a
    /// template could expand to such an entry.
    /// </summary>
    public static bool IsPlainAddress(string entry) => !Secrets.HasJoinSettings(entry) && !entry.Contains("{{", StringComparison.Ordinal);

    /// <param name="moreJoinAddresses">Addresses to join in addition to those that the servers sent.</param>
    public static ConfigObject ToConfigObject(AutoConfigValues? received, IReadOnlyList<string>? moreJoinAddresses = null)
    {
        var source = new ConfigObject();
        if (received is null) return source;
        source["datacenter"] = received.Datacenter;
        source["primary_datacenter"] = received.PrimaryDatacenter;
        source["node_name"] = received.NodeName;
        source["retry_join"] = new List<object?>(
            (received.Gossip?.RetryJoinLan ?? []).Where(IsPlainAddress).Union(moreJoinAddresses ?? []));
        if (received.Acl is { } acl)
        {
            source["acl"] = new ConfigObject
            {
                ["enabled"] = acl.Enabled,
                ["policy_ttl"] = acl.PolicyTtl,
                ["role_ttl"] = acl.RoleTtl,
                ["token_ttl"] = acl.TokenTtl,
                ["down_policy"] = acl.DownPolicy,
                ["default_policy"] = acl.DefaultPolicy,
                ["enable_key_list_policy"] = acl.EnableKeyListPolicy,
                ["tokens"] = new ConfigObject { ["agent"] = acl.Tokens?.Agent ?? "" },
            };
        }

        if (received.Gossip?.Encryption is { } encryption)
        {
            source["encrypt"] = encryption.Key;
            source["encrypt_verify_incoming"] = encryption.VerifyIncoming;
            source["encrypt_verify_outgoing"] = encryption.VerifyOutgoing;
        }

        if (received.Tls is { } tls)
        {
            source["verify_outgoing"] = tls.VerifyOutgoing;
            source["verify_server_hostname"] = tls.VerifyServerHostname;
            source["tls_min_version"] = tls.MinVersion;
            source["tls_cipher_suites"] = tls.CipherSuites;
            source["tls_prefer_server_cipher_suites"] = tls.PreferServerCipherSuites;
        }

        return source;
    }
}
