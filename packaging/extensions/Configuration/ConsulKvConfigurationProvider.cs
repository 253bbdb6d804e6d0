using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Extensions;

/// <summary>Serves the result of a <see cref="PrefixWatch"/>. Each result replaces all settings in one step.</summary>
internal sealed class ConsulKvConfigurationProvider : ConfigurationProvider, IDisposable
{
    private readonly ConsulKvConfigurationSource _source;
    private readonly string _prefix;
    private readonly AgentClient _agent;
    private readonly PrefixWatch _watch;

    public ConsulKvConfigurationProvider(ConsulKvConfigurationSource source)
    {
        ConsulKvClient.ValidateKey(source.Prefix);
        _source = source;
        _prefix = source.Prefix.EndsWith('/') ? source.Prefix : source.Prefix + "/";
        _agent = new AgentClient(() => source.Agent, source.TimeProvider);
        _watch = new PrefixWatch(_agent, _prefix, CreateLogger(source.LoggerFactory ?? NullLoggerFactory.Instance), Replace);
        _watch.Start();
    }

    /// <summary>Waits for the first result. Later results arrive without a call.</summary>
    public override void Load()
    {
        try
        {
            _watch.WaitForResultAsync(CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (ConsulAgentException)
        {
            // The watch logs the cause, and keeps retrying.
            if (_source.Optional) return;
            // A builder does not dispose a provider that fails to load.
            Dispose();
            throw;
        }
    }

    public void UseHostLogging(ILoggerFactory loggers)
    {
        if (_source.LoggerFactory is null) _watch.SetLogger(CreateLogger(loggers));
    }

    public void Dispose()
    {
        _watch.Dispose();
        _agent.Dispose();
    }

    public override string ToString() => $"{nameof(ConsulKvConfigurationProvider)} for '{_prefix}'";

    private static ILogger CreateLogger(ILoggerFactory loggers) => loggers.CreateLogger("Consul.Fast.Extensions.Configuration");

    private void Replace(Dictionary<string, string?> settings)
    {
        Data = settings;
        OnReload();
    }
}
