using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Tests.Pools;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class TokenStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("tokens-").FullName;
    private readonly LogLines _log = new();

    private string FilePath => Path.Combine(_directory, "acl-tokens.json");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Tokens_come_from_the_configuration()
    {
        TokenStore tokens = Start(new AclTokens { Default = "d", AgentMaster = "m", Replication = "r" });
        Assert.Equal(("d", "d", "m", "r"), (tokens.User, tokens.Agent, tokens.AgentMaster, tokens.Replication));
        Assert.False(File.Exists(FilePath));
    }

    [Theory]
    [InlineData("user", "file", "user user", "file file")]
    [InlineData("user", "", "user user", "user agent")]
    [InlineData("", "file", " agent", "file file")]
    public void Registration_without_a_token_gets_the_current_token_for_its_source(string user, string file, string api, string configured)
    {
        TokenStore tokens = Start(new AclTokens { Default = "old", FileRegistration = "old", Agent = "agent" });
        Assert.Null(tokens.Set(Kind("default"), user));
        Assert.Null(tokens.Set(Kind("config_file_service_registration"), file));
        Assert.Equal((api, configured, "own own"), (Resolve(""), Resolve(tokens.FileReference), Resolve("own")));

        string Resolve(string stored) => $"{tokens.ResolveOrUser(stored)} {tokens.ResolveForSettings(stored)}";
    }

    [Fact]
    public void Only_tokens_set_through_the_api_are_persisted()
    {
        TokenStore tokens = Start(new AclTokens { Default = "configured" });
        Assert.Null(tokens.Set(Kind("agent"), "a"));
        Assert.Equal("""{"agent":"a"}""", File.ReadAllText(FilePath));
        foreach (string name in new[] { "acl_token", "acl_agent_master_token", "acl_replication_token" }) Assert.Null(tokens.Set(Kind(name), "x"));
        Assert.Equal("""{"replication":"x","agent_master":"x","default":"x","agent":"a"}""", File.ReadAllText(FilePath));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FilePath));
        foreach (AgentTokenKind kind in AgentTokenKind.All) Assert.Null(tokens.Set(kind, ""));
        Assert.Equal(("{}", ""), (File.ReadAllText(FilePath), tokens.User));
    }

    [Fact]
    public void Persisted_tokens_survive_a_restart_and_a_reload()
    {
        var configured = new AclTokens { Default = "configured", Agent = "a" };
        Start(configured).Set(Kind("default"), "set");
        TokenStore tokens = Start(configured);
        Assert.Equal(("set", "a"), (tokens.User, tokens.Agent));
        tokens.Load(Config(configured));
        Assert.Equal("set", tokens.User);
        Assert.Contains(
            "Warning: \"default\" token present in both the configuration and persisted token store, using the persisted token", _log.Lines);
        Assert.DoesNotContain(_log.Lines, static line => line.Contains("\"agent\"", StringComparison.Ordinal));
    }

    [Fact]
    public void Without_persistence_a_reload_restores_the_configured_tokens()
    {
        var configured = new AclTokens { Default = "configured" };
        TokenStore tokens = Start(configured, keeps: false);
        Assert.Null(tokens.Set(Kind("default"), "set"));
        Assert.Equal(("set", false), (tokens.User, File.Exists(FilePath)));
        tokens.Load(Config(configured, keeps: false));
        Assert.Equal("configured", tokens.User);
    }

    [Theory]
    [InlineData("", "", "set", 0)]
    [InlineData("", "new", "new", 1)]
    [InlineData("old", "", "", 1)]
    [InlineData("old", "old", "old", 1)]
    [InlineData("", "set", "set", 0)]
    public void Reload_retains_an_API_token_only_if_none_is_configured(string before, string after, string expected, int warnings)
    {
        TokenStore tokens = Start(new AclTokens { Dns = before }, keeps: false);
        Assert.Null(tokens.Set(Kind("dns"), "set"));

        for (int i = 0; i < 2; i++) Assert.Null(tokens.Reload(Config(new AclTokens { Dns = after }, keeps: false), static () => null));

        Assert.Equal((expected, warnings), (tokens.Dns, _log.Lines.Count));
        Assert.All(_log.Lines, static line => Assert.StartsWith("Warning: the reload dropped the \"dns\" token", line, StringComparison.Ordinal));
    }

    [Fact]
    public void Failed_reload_drops_no_token()
    {
        TokenStore tokens = Start(new AclTokens(), keeps: false);
        Assert.Null(tokens.Set(Kind("dns"), "set"));

        Assert.Equal("invalid", tokens.Reload(Config(new AclTokens { Dns = "new" }, keeps: false), static () => "invalid"));
        Assert.Null(tokens.Reload(Config(new AclTokens(), keeps: false), static () => null));

        Assert.Equal("set", tokens.Dns);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public void Deleting_the_file_and_reloading_drops_a_persisted_token()
    {
        TokenStore tokens = Start(new AclTokens());
        Assert.Null(tokens.Set(Kind("dns"), "set"));
        File.Delete(FilePath);

        Assert.Null(tokens.Reload(Config(new AclTokens()), static () => null));

        Assert.Empty(tokens.Dns);
        Assert.Contains("dropped the \"dns\" token", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"default\":", "unexpected end of JSON input")]
    [InlineData("{\"default\":7}", "json: cannot unmarshal number into Go struct field persistedTokens.default of type string")]
    public void A_corrupt_file_is_logged_and_ignored(string content, string error)
    {
        File.WriteAllText(FilePath, content);
        Assert.Equal("configured", Start(new AclTokens { Default = "configured" }).User);
        string line = Assert.Single(_log.Lines);
        Assert.StartsWith($"Warning: unable to load persisted tokens: error=\"failed to decode tokens file \"{FilePath}\": ", line, StringComparison.Ordinal);
        Assert.Contains(error, line, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failure_to_persist_is_an_error_but_the_token_takes_effect()
    {
        TokenStore tokens = Start(new AclTokens());
        Directory.CreateDirectory(FilePath);
        Assert.StartsWith("Failed to persist tokens - open " + FilePath, tokens.Set(Kind("default"), "set"), StringComparison.Ordinal);
        Assert.Equal("set", tokens.User);
    }

    [Fact]
    public void Only_a_new_token_that_syncs_use_triggers_a_sync()
    {
        TokenStore tokens = Start(new AclTokens());
        int wanted = 0;
        tokens.SyncWanted += () => wanted++;
        foreach (AgentTokenKind kind in AgentTokenKind.All.Concat(AgentTokenKind.All)) tokens.Set(kind, "x");
        Assert.Equal(3, wanted);
    }

    private static AgentTokenKind Kind(string name) => AgentTokenKind.Find(name)!;

    private AgentConfig Config(AclTokens tokens, bool keeps = true) => new()
    {
        Node = new NodeConfig { DataDir = _directory },
        Acl = new AclConfig { Tokens = tokens, EnableTokenPersistence = keeps },
    };

    private TokenStore Start(AclTokens tokens, bool keeps = true)
    {
        var store = new TokenStore(_log);
        store.Load(Config(tokens, keeps));
        return store;
    }
}
