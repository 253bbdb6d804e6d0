using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Image;

/// <summary>
/// The variables of HashiCorp's container image. That image reads them in a shell script; the agent does so itself, because the standard
/// image has no shell. An empty variable counts as unset.
/// </summary>
internal sealed class ImageVariables(IReadOnlyDictionary<string, string> variables)
{
    /// <summary>Also a prefix of <see cref="EnvironmentSource.Prefix"/>.</summary>
    public const string Prefix = "CONSUL_";

    public const string LocalConfig = Prefix + "LOCAL_CONFIG";
    public const string BindInterface = Prefix + "BIND_INTERFACE";
    public const string ClientInterface = Prefix + "CLIENT_INTERFACE";
    public const string Bind = Prefix + "BIND";
    public const string Client = Prefix + "CLIENT";
    private const string ConfigDir = Prefix + "CONFIG_DIR";

    /// <summary>Omits the variables for the directories and flags, which start scripts commonly use for their own purposes.</summary>
    private static readonly string[] s_imageOnly = [LocalConfig, BindInterface, ClientInterface];

    public bool IsImage => Find(EnvironmentSource.Image) is not null;

    /// <inheritdoc cref="ConfigEnvironment.IsRunAsConsul"/>
    public bool IsRunAsConsul { get; init; }

    public bool SetsClientAddress => IsImage && (Find(Client) ?? Find(ClientInterface)) is not null;

    public string ConfigDirectory => Find(ConfigDir) ?? "/consul/config";

    public string DataDirectory => Find(Prefix + "DATA_DIR") ?? "/consul/data";

    /// <summary>The paths that <c>auto_reload_config</c> watches in addition to those that the operator names.</summary>
    public IEnumerable<string> WatchedPaths => IsImage ? [ConfigDirectory] : [];

    /// <summary>The variables that are set, but supply no settings.</summary>
    public IEnumerable<(string Name, string Reason)> FindIgnored()
    {
        foreach (string name in s_imageOnly.Where(name => !IsImage && Find(name) is not null))
            yield return (name, $"ignored outside the container images; in your own, set {EnvironmentSource.Image}=standard");
        if (!IsImage) yield break;
        if (Find(ConfigDir) is { } directory && !Path.Exists(directory)) yield return (ConfigDir, $"{directory} does not exist");
        const string LocalConfigFile = LocalConfig + VariableNames.FileSuffix;
        if (Find(LocalConfigFile) is not null) yield return (LocalConfigFile, $"ignored; use {EnvironmentSource.Prefix}HCL_FILE");
    }

    /// <summary>Returns the flag that <see cref="Bind"/> or <see cref="Client"/> holds, such as <c>-bind</c>.</summary>
    public static string GetFlag(string name) => "-" + name[Prefix.Length..].ToLowerInvariant();

    /// <summary>Returns the address in a value such as <c>-bind=10.0.0.1</c>, or null if the value is anything but that one flag.</summary>
    public string? FindFlagValue(string name)
    {
        if (Find(name)?.Split(['=', ' '], 2, StringSplitOptions.TrimEntries) is not [var flag, { Length: > 0 } value]) return null;
        return (flag == GetFlag(name) || flag == "-" + GetFlag(name)) && !value.Contains(" -", StringComparison.Ordinal) ? value : null;
    }

    public string? Find(string name) => SettingText.Unwrap(variables.GetValueOrDefault(name, "")) is { Length: > 0 } text ? text : null;
}
