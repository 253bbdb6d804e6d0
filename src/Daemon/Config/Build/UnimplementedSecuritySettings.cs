using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>
/// Rejects security settings whose feature is not implemented. Otherwise the agent would be unprotected although its configuration says it
/// is protected.
/// </summary>
internal static class UnimplementedSecuritySettings
{
    /// <summary>The suggested fix for each such key.</summary>
    private static readonly Dictionary<string, string> Remedies = new(StringComparer.Ordinal)
    {
        ["connect.enable_mesh_gateway_wan_federation"] = "WAN federation through mesh gateways is not supported. Remove it only if "
            + "traffic between datacenters may bypass them.",
        ["token_dirs"] = "This setting and -token-dirs are not supported. Remove it only if tokens may be read from other directories.",
    };

    /// <exception cref="ConfigException">The configuration requests a protection that is not implemented.</exception>
    public static void Check(ConfigReader reader)
    {
        string[] errors = [.. KeyTable.All().Where(key => key.Effect == KeyEffect.MissingGuard && IsRequested(reader, key))
            .Select(static key => $"{key.Path}: {Remedies[key.Path]}")];
        if (errors.Length > 0) throw new ConfigException(errors.Length == 1 ? errors[0] : ErrorList.Format(errors));
    }

    private static bool IsRequested(ConfigReader reader, ConfigKey key) => key.Type switch
    {
        KeyType.Bool => reader.Flag(key.Path),
        KeyType.Int => reader.Int(key.Path) > 0,
        _ => reader.Text(key.Path).Length > 0,
    };
}
