using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>The settings that all CA providers share, and the built-in provider's key, with Consul's defaults and limits.</summary>
internal sealed record ProviderSettings
{
    public const string IntermediateKey = "IntermediateCertTTL";

    /// <summary>The key of <see cref="RotationId"/>, which Consul ignores.</summary>
    public const string RotationKey = "RotationID";

    private static readonly TimeSpan s_leafMin = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_leafMax = TimeSpan.FromDays(365);
    private static readonly string[] s_keySettings = ["PrivateKey", "RootCert", "PrivateKeyType", "PrivateKeyBits"];

    /// <summary>The initial configuration of a CA that the operator has not configured.</summary>
    public static readonly IReadOnlyList<KeyValuePair<string, object?>> Defaults =
        [new("LeafCertTTL", "72h"), new(IntermediateKey, "8760h")];

    public TimeSpan LeafLifetime { get; private init; }

    public TimeSpan IntermediateLifetime { get; private init; }

    /// <summary>The lifetime of a generated root; zero means ten years.</summary>
    public TimeSpan RootLifetime { get; private init; }

    public string KeyType { get; private init; } = "";

    public int KeyBits { get; private init; }

    /// <summary>The PEM private key; empty to generate one.</summary>
    public string PrivateKey { get; private init; } = "";

    /// <summary>The PEM root certificate; empty to generate one.</summary>
    public string RootCertificate { get; private init; } = "";

    /// <summary>Any text. A new value that is not empty replaces a generated root and its key.</summary>
    public string RotationId { get; private init; } = "";

    /// <summary>The maximum number of CSRs signed per second. If zero or less, <see cref="SignaturesAtOnce"/> applies instead.</summary>
    public double SignaturesPerSecond { get; private init; }

    /// <summary>The maximum number of CSRs signed concurrently; zero or less means unlimited.</summary>
    public int SignaturesAtOnce { get; private init; }

    /// <summary>
    /// Returns the string entries of the <c>test_state</c> map, or null without that map. They become the <c>State</c> of the CA
    /// configuration: the built-in provider has no state there, and clients use the key to test that state is returned.
    /// </summary>
    public static SortedMap<string>? ReadTestState(FreeMap? config)
    {
        if (config is null || !config.Pairs.TryGetValue("test_state", out object? value) || value is not FreeMap state) return null;
        return SortedMap<string>.Create(state.Pairs.Where(static pair => pair.Value is string)
            .Select(static pair => KeyValuePair.Create(pair.Key, (string)pair.Value!)));
    }

    /// <summary>
    /// Adds the stored settings of the key to an update that has none of them, because their defaults would replace the root. They are
    /// never mixed: a new key does not match the stored certificate.
    /// </summary>
    public static FreeMap? RetainKeySettings(FreeMap? update, FreeMap? stored)
    {
        SortedMap<object?> requested = update?.Pairs ?? SortedMap<object?>.Empty;
        if (stored is null || !stored.Pairs.Any(SetsKey) || requested.Any(SetsKey)) return update;
        return new FreeMap(requested.Where(static pair => !IsKeySetting(pair.Key)).Concat(stored.Pairs.Where(SetsKey)));

        static bool IsKeySetting(string name) => s_keySettings.Contains(name, StringComparer.OrdinalIgnoreCase);

        static bool SetsKey(KeyValuePair<string, object?> pair) => pair.Value is not null && IsKeySetting(pair.Key);
    }

    /// <summary>Parses and validates the configuration. Error messages match Consul's.</summary>
    public static RpcResult<ProviderSettings> Read(FreeMap? config)
    {
        var fields = new CaConfigFields(config);
        var settings = new ProviderSettings
        {
            LeafLifetime = fields.Duration("LeafCertTTL", TimeSpan.FromHours(72)),
            IntermediateLifetime = fields.Duration(IntermediateKey, TimeSpan.FromHours(8760)),
            RootLifetime = fields.Duration("RootCertTTL", TimeSpan.Zero),
            KeyType = fields.Text("PrivateKeyType", "ec"),
            KeyBits = (int)Math.Clamp(fields.Number("PrivateKeyBits", 256), 0, int.MaxValue),
            PrivateKey = fields.Text("PrivateKey", ""),
            RootCertificate = fields.Text("RootCert", ""),
            RotationId = fields.Text(RotationKey, ""),
            SignaturesPerSecond = fields.Number("CSRMaxPerSecond", 50),
            SignaturesAtOnce = (int)Math.Clamp(fields.Number("CSRMaxConcurrent", 0), 0, int.MaxValue),
        };
        bool isUnchecked = fields.Flag("SkipValidate");
        string? error = fields.Error ?? (settings is { PrivateKey: "", RootCertificate.Length: > 0 }
            ? "must provide a private key when providing a root cert" : isUnchecked ? null : settings.Check());
        return error is null ? settings : RpcResult<ProviderSettings>.Fail(error);
    }

    private string? Check()
    {
        if (LeafLifetime < s_leafMin) return $"leaf cert TTL must be greater or equal than {GoDuration.Format(s_leafMin)}";
        if (LeafLifetime > s_leafMax) return $"leaf cert TTL must be less than {GoDuration.Format(s_leafMax)}";
        if (KeyType is not ("ec" or "rsa")) return "private key type must be either 'ec' or 'rsa'";
        if (KeyType == "ec" && KeyBits is not (224 or 256 or 384 or 521)) return "EC key length must be one of (224, 256, 384, 521) bits";
        if (KeyType == "rsa" && KeyBits is not (2048 or 4096)) return "RSA key length must be 2048 or 4096 bits";
        if (IntermediateLifetime < TimeSpan.FromHours(3)) return "Intermediate Cert TTL must be greater or equal than 3h";
        if (RootLifetime != TimeSpan.Zero && RootLifetime < IntermediateLifetime)
            return $"root cert TTL must be at least the intermediate cert TTL of {GoDuration.Format(IntermediateLifetime)}";
        return IntermediateLifetime >= LeafLifetime * 3 ? null
            : $"Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL (>={GoDuration.Format(LeafLifetime * 3)}).";
    }
}
