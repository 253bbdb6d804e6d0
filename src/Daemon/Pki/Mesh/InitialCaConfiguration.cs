using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>Builds a cluster's initial CA configuration from the agent configuration of its first leader.</summary>
internal static class InitialCaConfiguration
{
    private const string ClusterIdKey = "cluster_id";

    /// <summary>Maps keys in the agent configuration to CA configuration keys.</summary>
    private static readonly Dictionary<string, string> s_names = new(StringComparer.Ordinal)
    {
        ["private_key"] = "PrivateKey",
        ["root_cert"] = "RootCert",
        ["intermediate_cert_ttl"] = ProviderSettings.IntermediateKey,
        ["root_cert_ttl"] = "RootCertTTL",
        ["leaf_cert_ttl"] = "LeafCertTTL",
        ["csr_max_per_second"] = "CSRMaxPerSecond",
        ["csr_max_concurrent"] = "CSRMaxConcurrent",
        ["private_key_type"] = "PrivateKeyType",
        ["private_key_bits"] = "PrivateKeyBits",
        ["address"] = "Address",
        ["token"] = "Token",
        ["root_pki_path"] = "RootPKIPath",
        ["root_pki_namespace"] = "RootPKINamespace",
        ["intermediate_pki_path"] = "IntermediatePKIPath",
        ["intermediate_pki_namespace"] = "IntermediatePKINamespace",
        ["ca_file"] = "CAFile",
        ["ca_path"] = "CAPath",
        ["cert_file"] = "CertFile",
        ["key_file"] = "KeyFile",
        ["tls_server_name"] = "TLSServerName",
        ["tls_skip_verify"] = "TLSSkipVerify",
    };

    /// <exception cref="ConfigException">Connect is enabled and the cluster ID is invalid.</exception>
    public static CAConfiguration Create(ConnectConfig config, ApiVersion? version = null)
    {
        SortedMap<object?> configured = config.CaConfig?.Pairs ?? SortedMap<object?>.Empty;
        IEnumerable<KeyValuePair<string, object?>> settings = configured.Where(static pair => pair.Key != ClusterIdKey)
            .Select(static pair => KeyValuePair.Create(s_names.GetValueOrDefault(pair.Key, pair.Key), pair.Value));
        if (version is { StoresDefaultRootTtl: true }) settings = settings.Prepend(new("RootCertTTL", "87600h"));
        return new CAConfiguration
        {
            ClusterId = config.Enabled && configured.TryGetValue(ClusterIdKey, out object? id) ? Check(id) : "",
            Provider = config.CaProvider.Length > 0 ? config.CaProvider : CaProviders.BuiltIn,
            Config = new FreeMap(ProviderSettings.Defaults.Concat(settings)),
            State = ProviderSettings.ReadTestState(config.CaConfig),
        };
    }

    /// <summary>Returns an error message if a leader could not initialize the CA from this configuration, otherwise null.</summary>
    /// <exception cref="ConfigException">Connect is enabled and the cluster ID is invalid.</exception>
    public static string? Validate(ConnectConfig config, ApiVersion version, bool isPrimary)
    {
        CAConfiguration initial = Create(config, version);
        if (initial.Provider == CaProviders.Vault) return CaProviders.ValidateSettings(initial, isPrimary);
        RpcResult<ProviderSettings> read = ProviderSettings.Read(initial.Config);
        if (read.Error is not null || read.Value.PrivateKey.Length == 0) return read.Error;
        string part = "private_key";
        try
        {
            SigningKey.Read(read.Value.PrivateKey).Dispose();
            part = "root_cert";
            if (read.Value.RootCertificate.Length > 0) _ = MeshCa.Read(read.Value.RootCertificate, read.Value.PrivateKey);
            return null;
        }
        catch (CertificateException ex)
        {
            return $"{part}: {ex.Message}";
        }
    }

    /// <summary>Returns the configured keys whose values differ from a cluster's stored configuration.</summary>
    public static string[] FindIgnored(ConnectConfig config, CAConfiguration stored)
    {
        if (config.CaProvider.Length > 0 && config.CaProvider != stored.Provider) return ["connect.ca_provider"];
        var fields = new CaConfigFields(stored.Config, acceptsSnakeCase: true);
        return
        [
            .. from pair in config.CaConfig?.Pairs ?? SortedMap<object?>.Empty
               let value = pair.Key == ClusterIdKey ? stored.ClusterId : fields.Find(pair.Key.Replace("_", "", StringComparison.Ordinal))
               where Format(pair.Value) != Format(value)
               select "connect.ca_config." + pair.Key,
        ];
    }

    /// <summary>Formats a value without the types of its numbers and the spelling of its keys, which a write may change.</summary>
    private static string? Format(object? value) => value switch
    {
        FreeMap map => string.Join(',', map.Pairs
            .Select(static pair => $"{pair.Key.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant()}={Format(pair.Value)}")
            .Order(StringComparer.Ordinal)),
        IReadOnlyList<object?> items => string.Join(',', items.Select(Format)),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    /// <summary>Validates the cluster ID, because an invalid ID could never be changed once stored.</summary>
    private static string Check(object? id)
    {
        if (id is not string text) throw new ConfigException("cluster_id was supplied but was not a string");
        return Guid.TryParseExact(text, "D", out _) ? text : throw new ConfigException("cluster_id was supplied but was not a valid UUID");
    }
}
