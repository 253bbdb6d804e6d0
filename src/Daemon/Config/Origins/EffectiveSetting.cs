using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Origins;

/// <summary>A key, map entry or list item that some source sets.</summary>
/// <param name="Overridden">The values that other sources have for it, highest precedence first.</param>
internal sealed record EffectiveSetting(string Key, SourcedValue Value, IReadOnlyList<SourcedValue> Overridden);

/// <summary>A value and its source. The value's secrets can be compared, but not read.</summary>
internal sealed class SourcedValue(ConfigLayerKind kind, string origin, object value, object? redacted)
{
    private readonly string _text = GoValueText.Format(value);

    public ConfigLayerKind Kind => kind;

    public string Origin => origin;

    /// <summary>The value without secrets.</summary>
    public object? Redacted => redacted;

    public bool HasSameValue(SourcedValue other) => _text == other._text;
}
