using System.Net;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Config.Templates;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>
/// Typed access to the merged configuration. Malformed values are recorded as errors and read as their default, so that all errors are
/// reported together.
/// </summary>
internal sealed class ConfigReader(ConfigObject merged, ConfigEnvironment environment)
{
    private const int MaxPort = 65535;

    /// <summary>The errors for invalid values found so far.</summary>
    public List<string> Errors { get; } = [];

    public List<string> Warnings { get; } = [];

    public bool Has(string path) => Raw(path) is not null;

    public string Text(string path, string value = "") => Raw(path) as string ?? value;

    public bool Flag(string path, bool value = false) => Raw(path) as bool? ?? value;

    public int Int(string path, int value = 0) => Raw(path) is long number ? (int)Math.Clamp(number, int.MinValue, int.MaxValue) : value;

    public long Long(string path, long value = 0) => Raw(path) as long? ?? value;

    public double Float(string path, double value) => Raw(path) as double? ?? value;

    public ConfigObject? Object(string path) => Raw(path) as ConfigObject;

    public IReadOnlyList<object?> List(string path) => Raw(path) as List<object?> ?? [];

    public IReadOnlyList<string> Strings(string path) => [.. List(path).OfType<string>()];

    public SortedMap<string> StringMap(string path) =>
        SortedMap<string>.Create((Object(path)?.Pairs ?? []).Select(static pair => KeyValuePair.Create(pair.Key, (string)pair.Value!)));

    /// <summary>Returns the value of the first key that is set, or the default.</summary>
    public string FirstText(string value, params ReadOnlySpan<string> paths)
    {
        foreach (string path in paths)
        {
            if (Raw(path) is string text) return text;
        }

        return value;
    }

    public TimeSpan Duration(string path, TimeSpan value = default) =>
        Raw(path) is string text ? GoDuration.ToTimeSpan(DurationNs(path, text)) : value;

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
    public int Port(string path, int value)
    {
        long port = Long(path, value);
        if (port <= 0) return -1;
        if (port <= MaxPort) return (int)port;
        Errors.Add($"{path}: invalid port: {port}");
        return value;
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
        var faults = new List<string>();
        var networks = new List<IPNetwork>();
        foreach (string text in Strings(path).Select(static text => text.Trim()))
        {
            if (Cidr.TryParse(text, out IPNetwork network)) networks.Add(network);
            else faults.Add($"invalid cidr: {text}");
        }

        if (faults.Count > 0) Errors.Add(describe(faults));
        return networks;
    }

    /// <summary>
    /// Evaluates the template in a value of a key and returns its words; on failure, records an error and returns none. Only a
    /// reloadable key sees interfaces that changed after startup.
    /// </summary>
    public string[] Expand(string path, string text)
    {
        bool reloadable = SchemaNode.Root.PathTo(path)[^1].Key.Reloadable;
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
