using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// The agent's own ACL tokens: those of the configuration, and those that were set while it ran and take their place. Thread safe:
/// readers see one set of tokens, replaced as a whole.
/// </summary>
internal sealed class TokenStore(ILogger? logger = null)
{
    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private readonly Lock _changing = new();
    private readonly WorkQueue _changes = new("agent-tokens");
    private volatile AclTokens _tokens = new();

    // Only those that came through the API.
    private AclTokens _set = new();
    private TokenFile? _file;

    /// <summary>Raised when a token changes by which the catalog decides what this agent may see and write.</summary>
    public event Action? SyncWanted;

    /// <summary>For requests and syncs that bring none of their own; empty means anonymous.</summary>
    public string User
    {
        get => _tokens.Default;
        init => _tokens = _tokens with { Default = value };
    }

    /// <summary>For what the agent does on its own account; falls back to the user token.</summary>
    public string Agent
    {
        get => _tokens is { Agent.Length: > 0 } tokens ? tokens.Agent : _tokens.Default;
        init => _tokens = _tokens with { Agent = value };
    }

    /// <summary>For look-ups by DNS; falls back to the user token.</summary>
    public string Dns => _tokens is { Dns.Length: > 0 } tokens ? tokens.Dns : _tokens.Default;

    /// <summary>For services and checks that come from files and have none; empty for the user token.</summary>
    public string FileRegistration => _tokens.FileRegistration;

    /// <summary>Opens this agent without the servers; empty when there is none.</summary>
    public string AgentMaster => _tokens.AgentMaster;

    /// <summary>With it a server copies from the primary datacenter; empty when it is not to.</summary>
    public string Replication => _tokens.Replication;

    /// <summary>
    /// Takes the tokens of a configuration, at the start and at each reload. What the file of tokens has wins; what was set and not
    /// kept in a file is gone.
    /// </summary>
    public void Load(AgentConfig config)
    {
        bool keeps = config.Acl.EnableTokenPersistence && config.Node.DataDir.Length > 0 && !config.Node.DevMode;
        lock (_changing)
        {
            _file = keeps ? new TokenFile(config.Node.DataDir) : null;
            _set = Kept();
            AclTokens tokens = config.Acl.Tokens;
            foreach (AgentTokenKind kind in AgentTokenKind.All)
            {
                if (kind.Get(_set) is not { Length: > 0 } kept) continue;
                if (kind.Get(tokens).Length > 0) TokenLog.FileWins(_logger, kind.Name);
                tokens = kind.With(tokens, kept);
            }

            _tokens = tokens;
        }
    }

    /// <summary>Loads the tokens of a configuration and runs the rest of the reload; restores the previous tokens if that fails.</summary>
    /// <param name="apply">Returns an error, or null.</param>
    /// <returns>The result of <paramref name="apply"/>.</returns>
    public string? Reload(AgentConfig config, Func<string?> apply)
    {
        lock (_changing)
        {
            (AclTokens, AclTokens, TokenFile?) previous = (_tokens, _set, _file);
            Load(config);
            string? error = apply();
            if (error is not null) (_tokens, _set, _file) = previous;
            return error;
        }
    }

    /// <summary>Runs <see cref="Set"/> off the thread pool.</summary>
    public Task<string?> SetAsync(AgentTokenKind kind, string token) => _changes.RunAsync(() => Set(kind, token));

    /// <summary>Replaces a token, or clears it with an empty text. Writes a file.</summary>
    /// <returns>Null, or why the change will not outlast a restart; it holds all the same.</returns>
    public string? Set(AgentTokenKind kind, string token)
    {
        bool isNew;
        string? fault;
        lock (_changing)
        {
            isNew = kind.Get(_tokens) != token;
            _tokens = kind.With(_tokens, token);
            _set = kind.With(_set, token);
            fault = Keep();
        }

        if (isNew && kind.DecidesSync) SyncWanted?.Invoke();
        return fault;
    }

    /// <summary>Lets the next agent token from the servers follow the last, unless the operator has set another.</summary>
    public Task ReplaceGivenAsync(string last, string next) => _changes.RunAsync(() => ReplaceGiven(last, next));

    private void ReplaceGiven(string last, string next)
    {
        lock (_changing)
        {
            if (_tokens.Agent != last) return;
            _tokens = _tokens with { Agent = next };
        }

        SyncWanted?.Invoke();
    }

    private AclTokens Kept()
    {
        if (_file is null) return new AclTokens();
        AclTokens kept = _file.Read(out string? fault);
        if (fault is not null) TokenLog.FileUnreadable(_logger, fault);
        return kept;
    }

    private string? Keep()
    {
        try
        {
            _file?.Write(_set);
            return null;
        }
        catch (Exception exception) when (GoErrors.IsFileFault(exception))
        {
            string fault = GoErrors.File("open", _file!.Path, exception);
            TokenLog.FileNotWritten(_logger, fault);
            return $"Failed to persist tokens - {fault}";
        }
    }
}
