using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>Allows or blocks metrics by name. The longest matching prefix wins, and the default applies if none matches.</summary>
internal sealed class PrefixFilter
{
    private readonly (string Prefix, bool Allowed)[] _rules;
    private readonly bool _allowedByDefault;

    public PrefixFilter(TelemetryConfig config)
    {
        _allowedByDefault = config.FilterDefault;
        // The deprecated pre-1.9 HTTP timers have the path in their names, and all share this prefix.
        IEnumerable<string> old = config.DisableCompat19 ? [$"{config.MetricsPrefix}.http."] : [];
        _rules =
        [
            .. config.AllowedPrefixes.Select(static prefix => (prefix, true))
                .Concat(config.BlockedPrefixes.Concat(old).Select(static prefix => (prefix, false)))
                .OrderByDescending(static rule => rule.prefix.Length),
        ];
    }

    public bool Allows(string name)
    {
        foreach ((string prefix, bool allowed) in _rules)
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal)) return allowed;
        }

        return _allowedByDefault;
    }
}
