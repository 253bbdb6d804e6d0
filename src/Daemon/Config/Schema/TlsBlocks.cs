using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Rejects combinations of settings that are invalid in the <c>tls</c> blocks but allowed under their older names.</summary>
internal static class TlsBlocks
{
    private const string Defaults = "defaults";

    /// <exception cref="ConfigException">Cipher suites are set together with TLS 1.3, whose suites are not configurable.</exception>
    public static void Check(ConfigObject source)
    {
        if (source["tls"] is not ConfigObject tls) return;
        object? shared = (tls[Defaults] as ConfigObject)?["tls_min_version"];
        string[] errors =
        [
            .. from pair in tls.Pairs
               let block = pair.Value as ConfigObject
               where block?["tls_cipher_suites"] is string { Length: > 0 } && (block["tls_min_version"] ?? shared) is "TLSv1_3" or "tls13"
               select $"tls.{pair.Key}.tls_cipher_suites: TLS 1.3 cipher suites are not configurable",
        ];
        if (errors.Length > 0) throw new ConfigException(ErrorList.Format(errors));
    }
}
