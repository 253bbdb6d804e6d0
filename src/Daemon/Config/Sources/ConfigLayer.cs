namespace Consul.Fast.Daemon.Config.Sources;

internal enum ConfigLayerKind
{
    /// <summary>The defaults of a preset. They are reported like a source, but not merged.</summary>
    Preset,

    /// <summary>The settings from the servers, and those that a join token implies.</summary>
    Servers,
    File,
    Variables,

    /// <summary>The flags of the flag table.</summary>
    Flags,
    SetFlags,
    HclFlag,
}

/// <summary>A decoded source, and where it came from.</summary>
/// <param name="Origin">Names the source for the operator.</param>
internal sealed record ConfigLayer(ConfigLayerKind Kind, string Origin, ConfigObject Values)
{
    /// <summary>The variables or <c>-set</c> flags that the source consists of.</summary>
    public IReadOnlyList<SettingAssignment> Assignments { get; init; } = [];

    /// <summary>The environment variable whose value is the whole source, if any.</summary>
    public string? Variable { get; init; }

    /// <summary>The file that the source was read from, or empty.</summary>
    public string FilePath { get; init; } = "";

    /// <summary>Whether the source is loaded by a convention of the container images, without the operator naming it.</summary>
    public bool IsImplicit { get; init; }

    /// <summary>Whether Consul has this kind of source too, so that its rules for legacy names apply.</summary>
    public bool ExistsInConsul => Kind is not (ConfigLayerKind.Variables or ConfigLayerKind.SetFlags);

    /// <summary>Returns whether the source has a value for a top-level scalar key.</summary>
    public bool Sets(string key) => Values[key] is not (null or "");
}
