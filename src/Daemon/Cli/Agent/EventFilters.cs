using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli;

/// <summary>The flags that filter which nodes receive an event.</summary>
internal sealed class EventFilters(FlagSet flags)
{
    private readonly Flag<string> _node = flags.String("node", "Reaches only nodes whose name matches this regular expression.");
    private readonly Flag<string> _service =
        flags.String("service", "Reaches only nodes with a service ID that matches this regular expression.");
    private readonly Flag<string> _tag =
        flags.String("tag", "Also requires a tag of that service to match this regular expression. Needs -service.");

    /// <summary>Validates the filters. Returns an error message, or null if they are valid.</summary>
    public string? Validate()
    {
        if (Validate("node", _node.Value) is { } node) return node;
        if (Validate("service", _service.Value) is { } service) return service;
        if (Validate("tag", _tag.Value) is { } tag) return tag;
        return _tag.Value.Length > 0 && _service.Value.Length == 0 ? "Cannot provide tag filter without service filter." : null;
    }

    public QueryText ToQuery() => new QueryText()
        .AddIf(_node.Value.Length > 0, "node", _node.Value)
        .AddIf(_service.Value.Length > 0, "service", _service.Value)
        .AddIf(_tag.Value.Length > 0, "tag", _tag.Value);

    private static string? Validate(string what, string filter) =>
        filter.Length == 0 || GoRegex.TryParse(filter, out _, out string error) ? null : $"Failed to compile {what} filter regexp: {error}";
}
