namespace Consul.Fast.Storage.Records;

/// <summary>An extension that modifies the configuration of an Envoy proxy.</summary>
[ConsulStruct]
public sealed record EnvoyExtension
{
    [Field(Number = 1)]
    public string Name { get; init; } = "";

    [Field(Number = 2)]
    public bool Required { get; init; }

    [Field(Number = 3)]
    public FreeMap? Arguments { get; init; }

    [Field(Number = 4)]
    public string ConsulVersion { get; init; } = "";

    [Field(Number = 5)]
    public string EnvoyVersion { get; init; } = "";
}

/// <summary>The access log settings of an Envoy proxy.</summary>
[ConsulStruct]
public sealed record AccessLogsConfig : IOptionalBlock
{
    [Field(OmitEmpty = true, Number = 1)]
    public bool Enabled { get; init; }

    [Field(OmitEmpty = true, Aliases = ["disable_listener_logs"], Number = 2)]
    public bool DisableListenerLogs { get; init; }

    /// <summary><c>stdout</c>, <c>stderr</c> or <c>file</c>; empty for <c>stdout</c>.</summary>
    [Field(OmitEmpty = true, Number = 3)]
    public string Type { get; init; } = "";

    [Field(OmitEmpty = true, Number = 4)]
    public string Path { get; init; } = "";

    [Field("JSONFormat", OmitEmpty = true, Aliases = ["json_format"], Number = 5)]
    public string JsonFormat { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["text_format"], Number = 6)]
    public string TextFormat { get; init; } = "";

    bool IOptionalBlock.IsEmpty =>
        this is { Enabled: false, DisableListenerLogs: false, Type: "", Path: "", JsonFormat: "", TextFormat: "" };
}
