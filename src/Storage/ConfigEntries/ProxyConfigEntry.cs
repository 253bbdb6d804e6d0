using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Default settings for all proxies (proxy-defaults).</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.ProxyDefaults, SingletonName = ConfigEntryKinds.Global, DependencyRank = 0)]
public sealed partial record ProxyConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    /// <summary>Only <see cref="ConfigEntryKinds.Global"/> has an effect.</summary>
    public string Name { get; init; } = "";

    public FreeMap? Config { get; init; }

    [Field(OmitEmpty = true, GoType = "structs.ProxyMode")]
    public string Mode { get; init; } = "";

    public TransparentProxyConfig TransparentProxy { get; init; } = TransparentProxyConfig.None;

    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    public ExposeConfig Expose { get; init; } = ExposeConfig.None;

    /// <summary><c>strict</c>, <c>permissive</c>, or empty for the default.</summary>
    [Field("MutualTLSMode", OmitEmpty = true, Level = 1)]
    public string MutualTlsMode { get; init; } = "";

    [Field(OmitEmpty = true, Level = 1)]
    public AccessLogsConfig? AccessLogs { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1)]
    public IReadOnlyList<EnvoyExtension>? EnvoyExtensions { get; init => field = OptionalBlock.OrNull(value); }

    IConfigEntry IConfigEntry.Normalize() => this with { Kind = ConfigEntryKinds.ProxyDefaults, Name = ConfigEntryKinds.Global };

    string? IConfigEntry.Check() => ProxyDefaultsRules.Check(this);
}
