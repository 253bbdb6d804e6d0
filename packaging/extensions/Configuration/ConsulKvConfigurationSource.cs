using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>
/// The keys under a prefix, as settings that follow every change. With the prefix <c>config/web/</c>, the key
/// <c>config/web/Shop/Color</c> is the setting <c>Shop:Color</c>. A transaction causes one reload.
/// </summary>
public sealed class ConsulKvConfigurationSource : IConfigurationSource
{
    /// <summary>The folder of the keys. A missing trailing slash is added.</summary>
    public required string Prefix { get; set; }

    /// <summary>Whether the application starts without the settings if they cannot be read. They are then loaded later.</summary>
    public bool Optional { get; set; }

    /// <summary>Whether a source that is not optional fails, instead of warning, if it has no key that the token may read.</summary>
    public bool FailIfEmpty { get; set; }

    /// <summary>
    /// Whether a value that is a JSON object or array provides settings as in <c>appsettings.json</c>. <see cref="Prefix"/> may then also
    /// name a key with an object, such as <c>shop/Production</c>.
    /// </summary>
    public bool ExpandJson { get; set; }

    /// <summary>
    /// How to reach the agent. Configuration is built before the services, so the source has its own options. A host's builder completes
    /// them from the earlier sources.
    /// </summary>
    public ConsulAgentOptions Agent { get; set; } = new();

    /// <summary>
    /// Receives the source's log. If it is null, the source uses the host's logging from the host's start, provided that the services
    /// include <see cref="ConsulServiceCollectionExtensions.AddConsulAgent"/>. Until then, it prints warnings to standard error.
    /// </summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>The clock for timeouts and retries.</summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder) =>
        new ConsulKvConfigurationProvider(this, builder as IConfiguration);
}
