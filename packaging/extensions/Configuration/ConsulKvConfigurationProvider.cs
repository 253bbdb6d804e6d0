using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>Serves the result of a <see cref="PrefixWatch"/>. Each result replaces all settings in one step.</summary>
internal sealed class ConsulKvConfigurationProvider : ConfigurationProvider, IDisposable
{
    private const string Category = "Consul.Fast.Extensions.Configuration";

    private readonly ConsulKvConfigurationSource _source;
    private readonly string _prefix;
    private readonly AgentClient _agent;
    private readonly PrefixWatch _watch;
    private ILogger _logger;

    /// <summary>Why the source has loaded without settings, although it is not optional; null if it has not.</summary>
    private string? _emptyCause;

    /// <param name="source">The source's properties.</param>
    /// <param name="earlier">The settings of the sources before this one, if the builder provides them.</param>
    public ConsulKvConfigurationProvider(ConsulKvConfigurationSource source, IConfiguration? earlier)
    {
        ConsulKvClient.ValidateKey(source.Prefix);
        _source = source;
        _prefix = source.Prefix.EndsWith('/') ? source.Prefix : source.Prefix + "/";
        _logger = source.LoggerFactory?.CreateLogger(Category) ?? new StandardErrorLogger(Category);
        _agent = new AgentClient(() => source.Agent, source.TimeProvider, earlier, _logger);
        _watch = new PrefixWatch(_agent, _prefix, source.ExpandJson, _logger, Replace);
        _watch.Start();
    }

    /// <summary>Waits for the first result. Later results arrive without a call.</summary>
    public override void Load()
    {
        try
        {
            _watch.WaitForResultAsync(isBrief: _source.Optional, CancellationToken.None).GetAwaiter().GetResult();
            if (!_source.Optional) CheckResult();
        }
        catch (ConsulAgentException ex)
        {
            if (_source.Optional)
            {
                // The watch keeps retrying, and has logged any error of its own.
                if (ex.InnerException is null) _logger.NoSettings(ex.Message);
                return;
            }

            // A builder does not dispose a provider that fails to load.
            Dispose();
            throw;
        }
    }

    public void UseHostLogging(ILoggerFactory loggers)
    {
        if (_source.LoggerFactory is not null) return;
        _watch.SetLogger(_logger = loggers.CreateLogger(Category));
        if (_emptyCause is { } cause && _watch.IsEmpty) _logger.NoSettings(cause);
    }

    public void Dispose()
    {
        _watch.Dispose();
        _agent.Dispose();
    }

    public override string ToString() => $"{nameof(ConsulKvConfigurationProvider)} for '{_prefix}'";

    /// <summary>The agent omits the keys that the token may not read, so a missing token looks like an empty prefix.</summary>
    private void CheckResult()
    {
        if (_watch.JsonError is { } invalid) throw new ConsulAgentException(invalid);
        if (!_watch.IsEmpty) return;
        _emptyCause = $"There are no keys under \"{_prefix}\" that the token may read."
            + (_agent.GetSettings().HasToken ? "" : " No token is configured.")
            + (_source.ExpandJson || _source.Prefix == _prefix ? "" : $" If the key {_source.Prefix} holds JSON, set ExpandJson.");
        if (_source.FailIfEmpty) throw new ConsulAgentException(_emptyCause);
        _logger.NoSettings(_emptyCause);
    }

    private void Replace(Dictionary<string, string?> settings)
    {
        Data = settings;
        OnReload();
    }
}
