using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>One variable or <c>-set</c> flag.</summary>
/// <param name="Origin">Names the variable or the flag for the operator.</param>
/// <param name="Values">The value within its enclosing blocks, as <see cref="SourceDecoder.DecodeKeys"/> returns it.</param>
internal sealed record SettingAssignment(string Origin, SettingPath Path, ConfigObject Values)
{
    /// <summary>The part of the text that has no effect, if any.</summary>
    public NearMiss? NearMiss { get; private init; }

    /// <exception cref="ConfigException">The text is invalid for the setting.</exception>
    public static SettingAssignment Parse(string origin, SettingPath path, string text, bool isFromFile = false)
    {
        // The words of a comment would become items. In other values, a # may be intended.
        if (path.Node.Key.IsWordList && SettingText.RemoveComments(text) is var items && items != text)
        {
            var comment = new NearMiss($"comment in {origin}", "remove it, or move it to a line of its own in the env file");
            return Parse(origin, path, SettingText.Unwrap(items.Trim()), isFromFile) with { NearMiss = comment };
        }

        try
        {
            if (!isFromFile) JoinedSettings.CheckVariables(text);
            object? value = SettingText.Parse(text, path, isFromFile);
            for (int i = path.Segments.Length - 1; i >= 0; i--) value = new ConfigObject { [path.Segments[i]] = value };
            return new(origin, path, SourceDecoder.DecodeKeys((ConfigObject)value!, origin));
        }
        catch (FormatException ex)
        {
            throw new ConfigException($"failed to parse {origin}: {ex.Message}", ex);
        }
    }

    /// <summary>Parses the argument of <c>-set</c>. Returns null if it or its value is empty, which counts as unset.</summary>
    /// <exception cref="ConfigException">The key is unknown, or the value is invalid.</exception>
    public static SettingAssignment? ParseFlag(string argument)
    {
        if (argument.Length == 0) return null;
        // After a wrong separator, the supposed key may contain a secret, so this error does not repeat it.
        if (argument.Split('=', 2) is not [var key, var text] || key.AsSpan().ContainsAny(' ', ':'))
            throw new ConfigException("failed to parse flag -set: key=value is expected, such as acl.enabled=true");
        string origin = $"flag -set {key}";
        try
        {
            var path = SettingPath.Parse(key);
            if (SettingText.Unwrap(text) is not { Length: > 0 } value)
                return key == JoinTokenSettings.Key ? throw new ConfigException(JoinTokenSettings.EmptyError) : null;
            bool isQuoted = value[0] != text[0];
            NearMiss? further = isQuoted ? null : JoinedSettings.Check(origin, path, value);
            SettingAssignment assignment = Parse(origin, path, value);
            return further is null ? assignment : assignment with { NearMiss = further };
        }
        catch (FormatException ex)
        {
            throw new ConfigException($"failed to parse {origin}: {ex.Message}", ex);
        }
    }

    /// <summary>Combines assignments into one decoded source, so that several of them can define one service or one TLS block.</summary>
    /// <param name="accumulates">Whether an assignment extends an earlier list, map or block at its path, instead of replacing it.</param>
    /// <exception cref="ConfigException">The settings conflict.</exception>
    public static ConfigObject Combine(IEnumerable<SettingAssignment> assignments, bool accumulates)
    {
        var source = new ConfigObject();
        foreach (SettingAssignment each in assignments)
            Overlay(source, each.Values, accumulates ? int.MaxValue : each.Path.Segments.Length);
        return SourceDecoder.Normalize(source);
    }

    /// <summary>Copies values into a target, extending its objects and lists above <paramref name="depth"/>.</summary>
    private static ConfigObject Overlay(ConfigObject target, ConfigObject values, int depth)
    {
        foreach ((string name, object? value) in values.Pairs)
        {
            object? earlier = depth > 1 ? target[name] : null;
            target[name] = value switch
            {
                ConfigObject inner => Overlay(earlier as ConfigObject ?? new ConfigObject(), inner, depth - 1),
                List<object?> items => new List<object?>([.. earlier as List<object?> ?? [], .. items]),
                _ => value,
            };
        }

        return target;
    }
}
