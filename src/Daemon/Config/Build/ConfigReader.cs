using System.Net;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Config.Templates;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>
/// Typed access to the merged configuration. An unset key reads as its default from the preset or the key table. Malformed values are
/// recorded as errors instead of thrown, so that all errors are reported together.
/// </summary>
internal sealed class ConfigReader(ConfigObject merged, ConfigEnvironment environment, bool devMode)
{
    private const int MaxPort = 65535;

    /// <summary>The errors for invalid values found so far.</summary>
    public List<string> Errors { get; private init; } = [];

    public List<string> Warnings { get; private init; } = [];

    /// <summary>The supported keys that are ignored because of their value or of another setting.</summary>
    public List<string> IgnoredKeys { get; private init; } = [];

    /// <summary>A view that ignores defaults: an unset key reads as empty, zero or false. It shares the errors and warnings.</summary>
    public ConfigReader Explicit =>
        new(merged, environment, devMode) { Errors = Errors, Warnings = Warnings, IgnoredKeys = IgnoredKeys, IgnoresDefaults = true };

    public bool IsDevMode => devMode;

    private bool IgnoresDefaults { get; init; }

    /// <summary>Warns that a key is ignored.</summary>
    public void Ignore(string path, string warning)
    {
        Warnings.Add(warning);
        if (SchemaNode.Root.KeyAt(path).Effect == KeyEffect.Effective) IgnoredKeys.Add(path);
    }

    /// <summary>Returns whether a source sets the key.</summary>
    public bool Has(string path) => Raw(path) is not null;

    /// <summary>Returns <paramref name="fallback"/> if only that key is set, and otherwise <paramref name="path"/>.</summary>
    public string Choose(string path, string fallback) => !Has(path) && Has(fallback) ? fallback : path;

    public string Text(string path) => Value(path) as string ?? "";

    public bool Flag(string path) => Value(path) is true;

    public int Int(string path) => (int)Math.Clamp(Long(path), int.MinValue, int.MaxValue);

    public long Long(string path) => Value(path) as long? ?? 0;

    public double Float(string path) => Value(path) as double? ?? 0;

    public ConfigObject? Object(string path) => Raw(path) as ConfigObject;

    public IReadOnlyList<object?> List(string path) => Raw(path) as List<object?> ?? [];

    public IReadOnlyList<string> Strings(string path) => [.. List(path).OfType<string>()];

    public SortedMap<string> StringMap(string path) =>
        SortedMap<string>.Create((Object(path)?.Pairs ?? []).Select(static pair => KeyValuePair.Create(pair.Key, (string)pair.Value!)));

    public TimeSpan Duration(string path) => Value(path) is string text ? GoDuration.ToTimeSpan(DurationNs(path, text)) : TimeSpan.Zero;

    /// <summary>Parses a duration into nanoseconds. Errors refer to it as <paramref name="name"/>.</summary>
    public long DurationNs(string name, string text)
    {
        if (!GoDuration.TryParse(text, out long nanoseconds, out string error))
        {
            Errors.Add($"{name}: invalid duration: \"{text}\": {error}");
        }

        return nanoseconds;
    }

    /// <summary>Returns a port, or -1 if it is disabled.</summary>
    public int Port(string path)
    {
        long port = Long(path);
        if (port <= 0) return -1;
        if (port <= MaxPort) return (int)port;
        Errors.Add($"{path}: invalid port: {port}");
        return (int)(Default(path) as long? ?? -1);
    }

    /// <summary>
    /// Returns the IP addresses in a list. Invalid entries produce a warning that refers to the list as <paramref name="name"/>.
    /// </summary>
    public IReadOnlyList<IPAddress> ReadableAddresses(string path, string name)
    {
        var addresses = new List<IPAddress>();
        foreach (string text in Strings(path))
        {
            if (IPAddress.TryParse(text, out IPAddress? address)) addresses.Add(address);
            else Warnings.Add($"Cannot parse ip \"{text}\" from {name}");
        }

        return addresses;
    }

    public IReadOnlyList<IPNetwork> Cidrs(string path, Func<IReadOnlyList<string>, string> describe)
    {
        var errors = new List<string>();
        var networks = new List<IPNetwork>();
        foreach (string text in Strings(path).Select(static text => text.Trim()))
        {
            if (Cidr.TryParse(text, out IPNetwork network)) networks.Add(network);
            else errors.Add($"invalid cidr: {text}");
        }

        if (errors.Count > 0) Errors.Add(describe(errors));
        return networks;
    }

    /// <summary>
    /// Evaluates the template in a value of a key and returns its words; on failure, records an error and returns none. Only a
    /// reloadable key sees interfaces that changed after startup.
    /// </summary>
    public string[] Expand(string path, string text)
    {
        bool reloadable = SchemaNode.Root.KeyAt(path).Reloadable;
        var template = new AddressTemplate(reloadable ? environment.CurrentInterfaces : environment.Interfaces);
        try
        {
            return template.Evaluate(text).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        }
        catch (TemplateException e)
        {
            Errors.Add($"{path}: error parsing \"{text}\": {e.Message}");
            return [];
        }
    }

    /// <summary>Returns the entries of a list, with each template replaced by the words it expands to.</summary>
    public IReadOnlyList<string> ExpandAll(string path) => [.. Strings(path).Where(static text => text.Length > 0).SelectMany(text =>
        IsAddressTemplate(text) ? Expand(path, text) : [text])];

    /// <summary>Cloud auto-join settings are not evaluated: their credentials would become addresses or appear in an error.</summary>
    private static bool IsAddressTemplate(string text) =>
        text.IndexOf("{{", StringComparison.Ordinal) is >= 0 and int start && !Secrets.HasJoinSettings(text[..start]);

    private object? Value(string path) => Raw(path) ?? (IgnoresDefaults ? null : Default(path));

    private object? Default(string path)
    {
        ConfigKey key = SchemaNode.Root.KeyAt(path);
        // Read the role only for keys that depend on it, because the "server" key has a default too.
        return Preset.Find(path, this) ?? key.GetDefault(devMode, server: key.ServerDefault is not null && Flag("server"));
    }

    private object? Raw(string path)
    {
        object? value = merged;
        foreach (string level in ConfigKey.Segments(path))
        {
            if (value is not ConfigObject block) return null;
            value = block[level];
        }

        return value;
    }
}
