using System.Text;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

internal sealed record KvResync([property: JsonRequired] KvEntry[] Entries);

internal sealed record KvCommit([property: JsonRequired] KvChange[] Changes);

/// <param name="Entry">Null for a deletion.</param>
internal sealed record KvChange(string Key, KvEntry? Entry);

/// <summary>Follows the keys under a prefix, and publishes them as settings.</summary>
internal sealed class PrefixWatch(AgentClient agent, string prefix, ILogger logger, Action<Dictionary<string, string?>> publish)
    : StreamWatch(agent, $"stream/kv/{AgentClient.Escape(prefix)}?recurse", $"the keys under \"{prefix}\"", logger)
{
    /// <summary>Sorted, so that the same key always wins among keys that differ only in case.</summary>
    private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);

    private Dictionary<string, string> _published = [];

    protected override void ApplyResync(byte[] data)
    {
        KvEntry[] entries = Parse(data, AgentJson.Default.KvResync).Entries;
        _values.Clear();
        foreach (KvEntry entry in entries) Set(entry.Key, entry);
    }

    protected override void ApplyChange(byte[] data)
    {
        foreach (KvChange change in Parse(data, AgentJson.Default.KvCommit).Changes) Set(change.Key, change.Entry);
    }

    protected override void Publish()
    {
        if (_values.Count == _published.Count && _values.All(pair => _published.GetValueOrDefault(pair.Key) == pair.Value)) return;
        _published = new Dictionary<string, string>(_values);
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach ((string name, string value) in _values) settings[name.Replace("/", ConfigurationPath.KeyDelimiter)] = value;
        publish(settings);
    }

    private void Set(string key, KvEntry? entry)
    {
        // A key with a trailing slash is a folder, as the web UI creates it.
        if (key.EndsWith('/')) return;
        if (entry is null) _values.Remove(key[prefix.Length..]);
        else _values[key[prefix.Length..]] = Encoding.UTF8.GetString(entry.Value.Span);
    }
}
