using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>Finds the settings that <see cref="ConsulAgentOptions"/> leaves open, in the configuration and the environment.</summary>
internal sealed class AgentVariables(Func<string, string?> environment, IConfiguration? configuration = null, ILogger? logger = null)
{
    private const string Section = "Consul";

    private readonly ConcurrentDictionary<string, bool> _ignored = new();

    /// <summary>Last first. Excludes the agent's own keys, whose writers must not be able to redirect the token.</summary>
    private readonly IConfigurationProvider[] _providers =
        [.. ListProviders(configuration).Where(static provider => provider is not ConsulKvConfigurationProvider).Reverse()];

    /// <summary>Returns the providers of a configuration in order, including those of chained configurations.</summary>
    public static IEnumerable<IConfigurationProvider> ListProviders(IConfiguration? configuration) =>
        ((configuration as IConfigurationRoot)?.Providers ?? [])
            .SelectMany(static each => each is ChainedConfigurationProvider chain ? ListProviders(chain.Configuration) : [each]);

    /// <summary>Returns a variable, which the configuration may override, as a test host does.</summary>
    public string? GetVariable(string name) => Find(name) ?? NullIfEmpty(environment(name));

    /// <summary>Returns a setting such as <c>Consul:Address</c>.</summary>
    public string? GetSetting(string option) => Find(ConfigurationPath.Combine(Section, option));

    /// <summary>Warns once about an unusable setting. The message omits the value, which might be a secret.</summary>
    public void ReportIgnored(string option, string reason)
    {
        if (_ignored.TryAdd(option, true)) logger?.SettingIgnored(ConfigurationPath.Combine(Section, option), reason);
    }

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private string? Find(string key)
    {
        foreach (IConfigurationProvider provider in _providers)
        {
            if (provider.TryGet(key, out string? value)) return NullIfEmpty(value);
        }

        return null;
    }
}
