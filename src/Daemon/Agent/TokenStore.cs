using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// The agent's ACL tokens: the configured tokens, overridden by tokens set at runtime. Thread safe: readers see one set of tokens, which is
/// replaced atomically.
/// </summary>
internal sealed class TokenStore(ILogger? logger = null)
{
    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private readonly Lock _changing = new();
    private readonly WorkQueue _changes = new("agent-tokens");
    private volatile AclTokens _tokens = new();
    private AclTokens _configured = new();

    // Only the tokens that were set through the API, and those among them that the file lacks.
    private AclTokens _set = new();
    private AclTokens _unsaved = new();
    private TokenFile? _file;

    /// <summary>Raised when a token used for syncing with the catalog changes.</summary>
    public event Action? SyncWanted;

    /// <summary>The token for requests and syncs that have none; empty means anonymous.</summary>
    public string User
    {
        get => _tokens.Default;
        init => _tokens = _tokens with { Default = value };
    }

    /// <summary>The token for the agent's internal operations; falls back to the user token.</summary>
    public string Agent
    {
        get => _tokens is { Agent.Length: > 0 } tokens ? tokens.Agent : _tokens.Default;
        init => _tokens = _tokens with { Agent = value };
    }

    /// <summary>The token for DNS lookups; falls back to the user token.</summary>
    public string Dns => _tokens is { Dns.Length: > 0 } tokens ? tokens.Dns : _tokens.Default;

    /// <summary>
    /// Stands for the current <c>config_file_service_registration</c> token in the services and checks from config files that have no
    /// token. It is random, so that no API request can supply it, and it never leaves the process.
    /// </summary>
    public string FileReference { get; } = Guid.NewGuid().ToString();

    /// <summary>The token that grants access to this agent without contacting the servers; empty if there is none.</summary>
    public string AgentMaster => _tokens.AgentMaster;

    /// <summary>The token that a server uses to replicate from the primary datacenter; empty if it should not replicate.</summary>
    public string Replication => _tokens.Replication;

    /// <summary>Returns the token that a service or check is registered with; empty for none.</summary>
    /// <param name="stored">The token in the local state.</param>
    public string Resolve(string stored) => stored == FileReference ? _tokens.FileRegistration : stored;

    /// <summary>Returns the token that acts for a service or check: its own, or else the current user token.</summary>
    public string ResolveOrUser(string stored) => Resolve(stored) is { Length: > 0 } own ? own : User;

    /// <summary>
    /// Returns the token that reads a service's central configuration. An API registration was authorized with the user token, so it
    /// gets the agent token only if there is no user token, as in Consul.
    /// </summary>
    public string ResolveForSettings(string stored) =>
        (stored == FileReference ? Resolve(stored) : ResolveOrUser(stored)) is { Length: > 0 } token ? token : Agent;

    /// <summary>
    /// Loads the configured tokens, at startup and on each reload. Persisted tokens take precedence. Another token from the API is retained
    /// only if neither the previous nor this configuration has one of its kind, so that a reload can replace or remove a configured token.
    /// </summary>
    public void Load(AgentConfig config)
    {
        bool keeps = config.Acl.EnableTokenPersistence && config.Node.DataDir.Length > 0 && !config.Node.DevMode;
        lock (_changing)
        {
            _file = keeps ? new TokenFile(config.Node.DataDir) : null;
            _set = GetPersisted();
            AclTokens tokens = config.Acl.Tokens, retained = new();
            foreach (AgentTokenKind kind in AgentTokenKind.All)
            {
                if (kind.Get(_set) is { Length: > 0 } persisted)
                {
                    if (kind.Get(tokens).Length > 0) TokenLog.FileWins(_logger, kind.Name);
                    tokens = kind.With(tokens, persisted);
                }
                else if (kind.Get(tokens).Length == 0 && kind.Get(_configured).Length == 0)
                {
                    tokens = kind.With(tokens, kind.Get(_unsaved));
                    retained = kind.With(retained, kind.Get(_unsaved));
                }
            }

            (_tokens, _configured, _unsaved) = (tokens, config.Acl.Tokens, retained);
        }
    }

    /// <summary>Loads the tokens of a configuration and runs the rest of the reload; restores the previous tokens if that fails.</summary>
    /// <param name="apply">Returns an error, or null.</param>
    /// <returns>The result of <paramref name="apply"/>.</returns>
    public string? Reload(AgentConfig config, Func<string?> apply)
    {
        lock (_changing)
        {
            (AclTokens, AclTokens, AclTokens Set, AclTokens Unsaved, TokenFile?) previous = (_tokens, _configured, _set, _unsaved, _file);
            Load(config);
            string? error = apply();
            if (error is null) WarnOfDropped(previous.Set, previous.Unsaved);
            else (_tokens, _configured, _set, _unsaved, _file) = previous;
            return error;
        }
    }

    /// <summary>Runs <see cref="Set"/> off the thread pool.</summary>
    public Task<string?> SetAsync(AgentTokenKind kind, string token) => _changes.RunAsync(() => Set(kind, token));

    /// <summary>Replaces a token, or clears it if the value is empty. Writes to disk.</summary>
    /// <returns>Null, or the error that prevented persisting the change. The change takes effect either way.</returns>
    public string? Set(AgentTokenKind kind, string token)
    {
        bool isNew;
        string? error;
        lock (_changing)
        {
            isNew = kind.Get(_tokens) != token;
            _tokens = kind.With(_tokens, token);
            _set = kind.With(_set, token);
            error = Keep();
            _unsaved = kind.With(_unsaved, _file is null || error is not null ? token : "");
        }

        if (isNew && kind.DecidesSync) SyncWanted?.Invoke();
        return error;
    }

    /// <summary>Replaces a token from the servers with its successor, unless the operator has set a different token.</summary>
    public Task ReplaceIssuedAsync(AgentTokenKind kind, string last, string next) =>
        _changes.RunAsync(() => ReplaceIssued(kind, last, next));

    private void ReplaceIssued(AgentTokenKind kind, string last, string next)
    {
        lock (_changing)
        {
            if (kind.Get(_tokens) != last) return;
            _tokens = kind.With(_tokens, next);
        }

        if (kind.DecidesSync) SyncWanted?.Invoke();
    }

    private void WarnOfDropped(AclTokens set, AclTokens unsaved)
    {
        foreach (AgentTokenKind kind in AgentTokenKind.All)
        {
            string previous = kind.Get(unsaved) is { Length: > 0 } token ? token : kind.Get(set);
            if (previous.Length > 0 && previous != kind.Get(_tokens)) TokenLog.Dropped(_logger, kind.Name);
        }
    }

    private AclTokens GetPersisted()
    {
        if (_file is null) return new AclTokens();
        AclTokens persisted = _file.Read(out string? error);
        if (error is not null) TokenLog.FileUnreadable(_logger, error);
        return persisted;
    }

    private string? Keep()
    {
        try
        {
            _file?.Write(_set);
            return null;
        }
        catch (Exception exception) when (GoErrors.IsFileError(exception))
        {
            string error = GoErrors.File("open", _file!.Path, exception);
            TokenLog.FileNotWritten(_logger, error);
            return $"Failed to persist tokens - {error}";
        }
    }
}
