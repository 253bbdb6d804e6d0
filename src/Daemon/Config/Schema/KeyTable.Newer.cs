namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>
/// Newer Consul names for existing settings. A listener's block takes precedence over <c>defaults</c>, so it is listed later.
/// </summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] NewerKeys =
    [
        new("acl.tokens.agent_recovery", KeyType.String, KeyTier.B, KeyEffect.Effective, Reloadable: true,
            Replaces: ["acl.tokens.agent_master"]),
        new("acl.tokens.initial_management", KeyType.String, KeyTier.B, KeyEffect.Effective, Replaces: ["acl.tokens.master"]),
        new("tls", KeyType.Block, KeyTier.B, KeyEffect.Effective, Reloadable: true),
        .. Tls("defaults", KeyEffect.Effective, isShared: true, ["verify_incoming_rpc", "verify_incoming_https"]),
        .. Outgoing("defaults"),
        .. Tls("internal_rpc", KeyEffect.Effective, isShared: true, ["verify_incoming_rpc"]),
        .. Outgoing("internal_rpc"),
        .. Tls("https", KeyEffect.Effective, isShared: false, ["verify_incoming_https"]),
        new("tls.https.verify_outgoing", KeyType.Bool, KeyTier.B, KeyEffect.Effective, Reloadable: true),
        .. Tls("grpc", KeyEffect.NotYet, isShared: false, null),
        new("tls.grpc.use_auto_cert", KeyType.Bool, KeyTier.C, KeyEffect.NotYet, Reloadable: true),
    ];

    /// <summary>Returns the keys common to every block under <c>tls</c>.</summary>
    /// <param name="isShared">Whether the block's file, version and cipher keys map to the top-level TLS settings.</param>
    private static IEnumerable<ConfigKey> Tls(string block, KeyEffect effect, bool isShared, string[]? verifies)
    {
        yield return new($"tls.{block}", KeyType.Block, KeyTier.B, effect, Reloadable: true);
        foreach (string name in (string[])["ca_file", "ca_path", "cert_file", "key_file", "tls_cipher_suites", "tls_min_version"])
        {
            string[]? replaces = isShared ? [name] : null;
            yield return new($"tls.{block}.{name}", KeyType.String, KeyTier.B, effect, Reloadable: true, Replaces: replaces);
        }

        yield return new($"tls.{block}.verify_incoming", KeyType.Bool, KeyTier.B, effect, Reloadable: true, Replaces: verifies);
    }

    private static IEnumerable<ConfigKey> Outgoing(string block) => ((string[])["verify_outgoing", "verify_server_hostname"]).Select(name =>
        new ConfigKey($"tls.{block}.{name}", KeyType.Bool, KeyTier.B, KeyEffect.Effective, Reloadable: true, Replaces: [name]));
}
