using Microsoft.Extensions.Configuration;

namespace Consul.Fast.Extensions;

/// <summary>Adds the agent's keys to an application's configuration.</summary>
public static class ConsulConfigurationBuilderExtensions
{
    /// <summary>Adds the keys under a prefix as settings that follow every change; see <see cref="ConsulKvConfigurationSource"/>.</summary>
    /// <param name="builder">The configuration to add to.</param>
    /// <param name="prefix">The folder of the keys, such as <c>config/web/</c>.</param>
    /// <param name="configure">Changes the source's other properties.</param>
    /// <exception cref="ConsulAgentException">The keys cannot be read when the configuration loads, and are not optional.</exception>
    public static IConfigurationBuilder AddConsulKv(
        this IConfigurationBuilder builder, string prefix, Action<ConsulKvConfigurationSource>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ConsulKvClient.ValidateKey(prefix);
        var source = new ConsulKvConfigurationSource { Prefix = prefix };
        configure?.Invoke(source);
        return builder.Add(source);
    }
}
