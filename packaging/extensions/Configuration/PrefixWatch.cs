using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

internal sealed record KvResync([property: JsonRequired] KvEntry[] Entries);

internal sealed record KvCommit([property: JsonRequired] KvChange[] Changes);

/// <param name="Entry">Null for a deletion.</param>
internal sealed record KvChange(string Key, KvEntry? Entry);

/// <summary>Follows the keys under a prefix, and publishes them as settings.</summary>
/// <param name="prefix">Ends with a slash. With <paramref name="expandsJson"/>, the key without that slash is included too.</param>
internal sealed class PrefixWatch(
    AgentClient agent, string prefix, bool expandsJson, ILogger logger, Action<Dictionary<string, string?>> publish)
    : StreamWatch(agent, $"kv/{AgentClient.Escape(expandsJson ? prefix[..^1] : prefix)}?recurse", $"the keys under \"{prefix}\"", logger)
{
    /// <summary>Sorted, so that the same key wins among keys that differ only in case, and a key overrides its parent's JSON.</summary>
    private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);
    private Dictionary<string, string> _published = [];

    /// <summary>The settings of each key, which outlast a version with invalid JSON.</summary>
    private Dictionary<string, KeyValuePair<string, string?>[]> _settings = [];

    /// <summary>Describes a key of the last result whose JSON is invalid and has no earlier version; null if there is none.</summary>
    public string? JsonError { get; private set; }

    public bool IsEmpty { get; private set; } = true;

    protected override void ApplyResync(byte[] data) => Replace(Parse(data, AgentJson.Default.KvResync).Entries);

    protected override void ApplyList(byte[] data) => Replace(Parse(data, AgentJson.Default.KvEntryArray));

    protected override void ApplyChange(byte[] data)
    {
        foreach (KvChange change in Parse(data, AgentJson.Default.KvCommit).Changes) Set(change.Key, change.Entry);
    }

    protected override void Publish()
    {
        if (_values.Count == _published.Count && _values.All(pair => _published.GetValueOrDefault(pair.Key) == pair.Value)) return;
        (JsonError, IsEmpty) = (null, _values.Count == 0);
        _settings = _values.ToDictionary(static pair => pair.Key, pair => Expand(pair.Key, pair.Value));
        _published = new Dictionary<string, string>(_values);
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach ((string name, string? value) in _values.Keys.SelectMany(key => _settings[key])) settings[name] = value;
        publish(settings);
    }

    private KeyValuePair<string, string?>[] Expand(string key, string value)
    {
        if (_published.GetValueOrDefault(key) == value && _settings[key] is [_, ..] unchanged) return unchanged;
        string section = key.Replace("/", ConfigurationPath.KeyDelimiter);
        bool isArray = key.Length > 0 && value.AsSpan().TrimStart().StartsWith("[");
        if (!expandsJson || (key.Length > 0 && !isArray && !value.AsSpan().TrimStart().StartsWith("{"))) return [new(section, value)];
        if (value.Length == 0) return [];
        try
        {
            // The JSON provider reads only objects. An array also remains available as text.
            return isArray
                ? [new(section, value), .. Flatten(ReadJson($"{{\"items\":{value}\n}}").GetSection("items"), section)]
                : [.. Flatten(ReadJson(value), section)];
        }
        catch (Exception ex) when (ex is JsonException or FormatException)
        {
            // Text such as [::1]:80 also starts with a bracket, so it is an error only in a key that had elements.
            if (isArray && _settings.GetValueOrDefault(key) is not [_, _, ..]) return [new(section, value)];
            string name = (prefix + key).TrimEnd('/');
            Logger.InvalidJson(name, ex.Message);
            if (!_settings.ContainsKey(key)) JsonError = $"The key {name} is not valid JSON. {ex.Message}";
            return _settings.GetValueOrDefault(key, []);
        }
    }

    private static IConfigurationRoot ReadJson(string text)
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes(text));
        return new ConfigurationBuilder().AddJsonStream(json).Build();
    }

    private static IEnumerable<KeyValuePair<string, string?>> Flatten(IConfiguration json, string section) =>
        from pair in json.AsEnumerable(makePathsRelative: true)
        where pair.Value is not null
        select KeyValuePair.Create(section.Length == 0 ? pair.Key : ConfigurationPath.Combine(section, pair.Key), pair.Value);

    private void Replace(KvEntry[] entries)
    {
        _values.Clear();
        foreach (KvEntry entry in entries) Set(entry.Key, entry);
    }

    private void Set(string key, KvEntry? entry)
    {
        // A key with a trailing slash is a folder, as the web UI creates it.
        if (key.EndsWith('/') || !(key + "/").StartsWith(prefix, StringComparison.Ordinal)) return;
        string name = key[Math.Min(key.Length, prefix.Length)..];

        // Editors on Windows start a file with a byte order mark.
        if (entry is null) _values.Remove(name);
        else _values[name] = Encoding.UTF8.GetString(entry.Value.Span).TrimStart('\uFEFF');
    }
}
