using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Input that almost configures something is reported, and input that only looks similar is not.</summary>
public sealed class NearMissTests
{
    private const string Management = "CONSUL_FAST_ACL_TOKENS_INITIAL_MANAGEMENT";
    private const string Acls = "CONSUL_FAST_ACL_ENABLED=true";

    [Theory]
    [InlineData("node_meta.a=1,acl.enabled=true")]
    [InlineData("node_name=, acl.enabled=yes")]
    [InlineData("node_meta=a:1,datacenter=b,verify_incoming=true")]
    [InlineData("acl.tokens.initial_management=s3cret,acl.enabled=true")]
    [InlineData("retry_join=[::1]:8301,encrypt=s3cret==")]
    [InlineData("bind_addr={{ GetPrivateIP }},auto_config.intro_token=s3cret")]
    [InlineData("node_name=a,acl={\"enabled\":true}")]
    [InlineData("server=true,acl.tokens.agnet=s3cret")]
    [InlineData("retry_interval=1s,acl.tokens.agnet=s3cret")]
    public void Set_flag_that_would_drop_a_security_setting_is_rejected(string argument)
    {
        string message = Assert.Throws<ConfigException>(() => Load($"-set={argument}")).Message;
        Assert.Contains("commas do not separate settings", message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-set=acl.tokens.agent=s3cret acl.enabled=true", "acl.enabled")]
    [InlineData("-set=server=true  encrypt=s3cret", "encrypt")]
    [InlineData("CONSUL_FAST_RETRY_JOIN=a CONSUL_FAST_ENCRYPT=s3cret", "CONSUL_FAST_ENCRYPT, which")]
    [InlineData("CONSUL_FAST_ACL_ENABLED=true CONSUL_FAST_ENCRYPT=s3cret", "CONSUL_FAST_ENCRYPT, which")]
    public void Security_setting_after_a_space_is_rejected(string input, string lost)
    {
        string message = Assert.Throws<ConfigException>(() => Load(input)).Message;
        Assert.Contains($"{lost} would not be set", message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("acl.default_policy", "CONSUL_FAST_ACL_DEFAULT_POLICY=deny")]
    [InlineData("the initial management token", Management + "=s3cret")]
    [InlineData(null, "CONSUL_FAST_ACL_DEFAULT_POLICY=deny", "-set=acl.enabled=false")]
    [InlineData(null, "CONSUL_FAST_ACL_DEFAULT_POLICY=allow", "-set=acl.tokens.agent=a")]
    public void Acl_setting_without_the_switch_is_reported(string? setting, params string[] inputs) =>
        Assert.Equal(setting is null ? [] : [$"{setting} without acl.enabled"], Load(inputs).Config.IgnoredSources);

    [Theory]
    [InlineData("ACLs would be off. Rename it to CONSUL_FAST_ACL__ENABLED,", "CONSUL_FAST_ACL_ENABLD=true")]
    [InlineData("ACLs would be off", "CONSUL_FAST_ALC_ENABLED=true")]
    [InlineData("ACLs would be off", "CONSUL_FAST_acl_enabled=true", "-server=false")]
    [InlineData("ACLs would be off. Correct its name", "CONSUL_FAST_ENABLE_ACLS=1")]
    [InlineData("ACLs would be off. Rename it to CONSUL_FAST_ACL_ENABLED,", "CONSUL_ACL_ENABLED=true")]
    [InlineData("ACLs would be off", "CONSUL_ACL_TOKENS_INITIAL_MANAGEMENT=s3cret")]
    [InlineData("ACLs would be off. Rename it to CONSUL_FAST_ACL__ENABLED,", "CONSUL_FAST_ACL_ENABLE=true")]
    [InlineData("ACLs would allow", "CONSUL_FAST_ACL_DEFAULT_POLCY=deny", Acls)]
    [InlineData("ACLs would allow", "CONSUL_FAST_ACL_POLICY=deny", Acls, "-set=acl.default_policy=allow")]
    [InlineData("ACLs would allow", "CONSUL_ACL_DEFAULT_POLICY_FILE=/none", Acls)]
    [InlineData("ACLs would allow", "CONSUL_ACL_DEFAULT_POLICY=deny", "CONSUL_ACL_ENABLED=false", Acls)]
    [InlineData("ACLs would be off", "CONSUL_FAST_ACL_ENABLD=true", "CONSUL_ACL_ENABLED=false")]
    [InlineData("gossip would not", "CONSUL_FAST_ENCRYPT_KEY=s3cret")]
    [InlineData("gossip would not be encrypted. Rename it to CONSUL_FAST_ENCRYPT_FILE,", "CONSUL_FAST_ENCRPYT_FILE=/none")]
    [InlineData("gossip would not", "CONSUL_ENCRYPT=s3cret", "-set=acl.enabled=false")]
    [InlineData("incoming connections", "CONSUL_FAST_VERIFY_INCOMMING=true", "-set=verify_outgoing=true")]
    [InlineData("incoming connections", "CONSUL_VERIFY_INCOMING_HTTPS=true", "-set=verify_incoming_rpc=true")]
    [InlineData("outgoing connections", "CONSUL_FAST_VERIFY_OUTGONG=true", "-set=verify_incoming=true")]
    [InlineData("the servers' names", "CONSUL_VERIFY_SERVER_HOSTNAME=true", "-set=verify_outgoing=true")]
    [InlineData("TLS would be off", "CONSUL_FAST_CERT_FLIE=/none")]
    [InlineData("TLS would be off", "CONSUL_AUTO_ENCRYPT_TLS=true", "-server=false")]
    public void Variable_whose_protection_stays_off_prevents_the_start(string effect, string variable, params string[] others)
    {
        string? error = Load([variable, .. others]).Config.StartError;
        Assert.StartsWith($"environment variable {variable.Split('=')[0]} is not a setting, so {effect}", error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("the initial management token", Management + "=s3cret", "-set=connect.enabled=true")]
    [InlineData("the initial management token", "-set=acl_master_token=${TOKEN}")]
    [InlineData("acl.default_policy = \"deny\"", "-set=acl_default_policy=deny")]
    public void Server_without_the_acl_switch_does_not_start(string setting, params string[] inputs) => Assert.Equal(
        $"this server has {setting}, but ACLs are off; set acl.enabled to true, or to false", Load(inputs).Config.StartError);

    [Theory]
    [InlineData("CONSUL_FAST_OPTS=-x", "CONSUL_FAST_RETRY_JION=a", "CONSUL_DATACENTER=b", "CONSUL_ACL_TOKEN=a", "CONSUL_TLS_SERVER_NAME=a")]
    [InlineData("CONSUL_FAST_CFG_FILE=a", "CONSUL_FAST_ALL=1", "CONSUL_FAST_TLS_SERVICE_HOST=10.96.0.1", "CONSUL_FAST_TEST_ACL=1")]
    [InlineData("CONSUL_FAST_ACL_ENABLD=false", "CONSUL_ACL_ENABLED=no", "CONSUL_FAST_VERIFY_INCOMMING=0")]
    [InlineData("CONSUL_FAST_ACL__ENABLED=false", "CONSUL_FAST_ACL_ENABLED=true", "CONSUL_FAST_ACL_DEFAULT_POLCY=deny", Management + "=a")]
    [InlineData("CONSUL_ACL_ENABLED=false", "CONSUL_ACL_DEFAULT_POLICY=deny", "CONSUL_ACL_MASTER_TOKEN=a")]
    [InlineData("CONSUL_FAST_ACL_ENABLD=true", "CONSUL_FAST_ACL_DOWN_POLCY=deny", Acls)]
    [InlineData("CONSUL_FAST_ACL_DEFAULT_POLCY=deny", Acls, "-set=acl.default_policy=deny")]
    [InlineData("CONSUL_FAST_ENCRYPT_KEY=a", "-encrypt=AAECAwQFBgcICQoLDA0ODw==")]
    [InlineData("CONSUL_FAST_VERIFY_INCOMMING=true", "CONSUL_FAST_TLS_VERSION=a", "-set=verify_incoming=true", "-set=verify_outgoing=true")]
    [InlineData("-set=acl.default_policy=deny", "-set=connect.enabled=true")]
    [InlineData("-set=acl.default_policy=deny", "-api-version=1.21")]
    [InlineData("-set=acl.default_policy=deny", Management + "=a", "-server=false")]
    [InlineData("-set=acl_datacenter=dc1", Management + "=a")]
    public void Input_that_loses_no_protection_starts(params string[] inputs) => Assert.Null(Load(inputs).Config.StartError);

    [Fact]
    public void Reload_accepts_what_prevents_a_start()
    {
        LoadedConfig next = Load($"{Management}=a");
        Assert.NotNull(next.Config.StartError);
        Assert.Equal("a", ConfigReload.Apply(Load(), next).Acl.Tokens.Master);
    }

    [Fact]
    public void Other_setting_after_a_comma_is_reported_and_stays_in_the_value()
    {
        AgentConfig config = Load("-set=node_meta.a=1,datacenter=b").Config;
        Assert.Equal("setting datacenter after a comma in flag -set node_meta.a", Assert.Single(config.IgnoredSources));
        Assert.Equal(("dc1", "1,datacenter=b"), (config.Node.Datacenter, config.Node.Meta.Single().Value));
    }

    [Theory]
    [InlineData("cn=ops,dc=example")]
    [InlineData("env=prod,version=2,tls=true,encrypt=true,service=web")]
    [InlineData("\"1,acl.enabled=true\"")]
    [InlineData("room #7")]
    [InlineData("provider=softlayer datacenter=dal06 tls=true")]
    public void Value_with_commas_or_a_number_sign_is_unchanged(string value)
    {
        LoadedConfig loaded = Load($"-set=node_meta.a={value}", """-set=service={"name":"a","tags":["a,acl.enabled=true"]}""");
        Assert.Equal(value.Trim('"'), loaded.Config.Node.Meta.Single().Value);
        Assert.Empty(loaded.Warnings);
    }

    [Theory]
    [InlineData(false, "CONSUL_ACL_ENABLED=true")]
    [InlineData(false, "CONSUL_ACL__ENABLED=yes")]
    [InlineData(false, "CONSUL_ACL_ENABLED=true", "-set=acl.enabled=false")]
    [InlineData(false, "CONSUL_ENCRYPT=s3cret")]
    [InlineData(false, "CONSUL_ENCRYPT_FILE=/none")]
    [InlineData(false, "CONSUL_ACL_TOKENS_INITIAL_MANAGEMENT=s3cret")]
    [InlineData(true, "CONSUL_DATACENTER=b")]
    public void Variable_without_fast_is_reported_and_never_applied(bool isAdvisory, string variable, params string[] flags)
    {
        string name = variable.Split('=')[0];
        LoadedConfig loaded = Load([variable, .. flags]);
        Assert.Equal($"environment variable {name}", Assert.Single(loaded.Config.IgnoredSources));
        Assert.EndsWith($"use CONSUL_FAST_{name["CONSUL_".Length..]}", Assert.Single(loaded.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", loaded.Warnings[0], StringComparison.Ordinal);
        Assert.Equal(ConfigText.Dump(Load(flags).Config), ConfigText.Dump(loaded.Config with { IgnoredSources = [], StartError = null }));
        Assert.Equal(isAdvisory, EnvironmentSource.IsUnrelated(name));
    }

    [Theory]
    [InlineData("CONSUL_ACL_ENABLED=true", "-hcl=acl { enabled = true }")]
    [InlineData("CONSUL_ACL_ENABLED=false", "CONSUL_TLS=0", "CONSUL_ENCRYPT=", "CONSUL_DATACENTER=dc1")]
    [InlineData("CONSUL_RETRY_JOIN=a b", "-retry-join=a", "-retry-join=b")]
    [InlineData("CONSUL_DOMAIN=a", "-retry-join=a")]
    [InlineData("CONSUL_ACL_MASTER_TOKEN_FILE=/a", "-set=acl.tokens.initial_management=b", "-set=acl.enabled=true")]
    [InlineData("CONSUL_ACL_TOKENS_INITIAL_MANAGEMENT_FILE=/a", "-set=acl_master_token=b", "-set=acl.enabled=true")]
    [InlineData("CONSUL_VERIFY_INCOMING=true", "-set=tls.defaults.verify_incoming=true")]
    [InlineData("CONSUL_HTTP_ADDR=a", "CONSUL_HTTP_TOKEN=a", "CONSUL_HTTP_TOKEN_FILE=a", "CONSUL_CACERT=a", "CONSUL_CLIENT_KEY=a")]
    [InlineData("CONSUL_TLS_SERVER_NAME=a", "CONSUL_GRPC_ADDR=a", "CONSUL_PARTITION=a", "CONSUL_NAMESPACE=a", "CONSUL_VERSION=1")]
    [InlineData("CONSUL_DNS_PORT=udp://10.96.0.1:53", "CONSUL_SERVER_PORT=tcp://10.96.0.1:8300", "CONSUL_SERVICE_NAME=a")]
    [InlineData("CONSUL_FAST_IMAGE=standard", "CONSUL_CLIENT=-client=127.0.0.1")]
    public void Variable_of_a_script_or_another_program_is_not_reported(params string[] inputs) =>
        Assert.Empty(Load(inputs).Config.IgnoredSources);

    [Theory]
    [InlineData("path", "/run/secrets/s3cret")]
    [InlineData("path", "/not-mounted/s3cret")]
    [InlineData("path", "/tmp/S3cret")]
    [InlineData("path", "./s3cret")]
    [InlineData("path", "secrets/management-s3cret")]
    [InlineData("placeholder", "${TOKEN:-s3cret}")]
    [InlineData("placeholder", "$S3CRET")]
    [InlineData("placeholder", "$(cat s3cret)")]
    [InlineData("placeholder", "$HOME/s3cret")]
    [InlineData("placeholder", "{{ s3cret }}")]
    public void Reference_to_a_secret_grants_no_access(string kind, string text)
    {
        LoadedConfig loaded = Load($"{Management}={text}", $"-hcl=acl_agent_master_token = \"{text}\"", $"-set=acl.tokens.agent={text}");
        AclTokens tokens = loaded.Config.Acl.Tokens;
        Assert.Equal(("", "", text), (tokens.Master, tokens.AgentMaster, tokens.Agent));
        Assert.Equal(
            [
                $"{kind} in acl.tokens.agent from flag -set acl.tokens.agent",
                $"{kind} in acl.tokens.agent_master from flag -hcl",
                $"{kind} in acl.tokens.master from environment variable {Management}",
            ],
            loaded.Config.IgnoredSources.Order(StringComparer.Ordinal));
        Assert.DoesNotContain("s3cret", string.Concat(loaded.Warnings), StringComparison.OrdinalIgnoreCase);
        Assert.Equal("", ConfigReload.Apply(Load(), loaded).Acl.Tokens.Master);
    }

    [Fact]
    public void Legacy_name_does_not_bring_a_reference_back() =>
        Assert.Equal("", Load("-hcl=acl_master_token = \"$A\" acl { tokens { master = \"$B\" } }").Config.Acl.Tokens.Master);

    [Theory]
    [InlineData("root")]
    [InlineData("/q8Zk/3vN0+hYx1mT5bLw9uQ2e7RfA4cD6sG8jKpXoI=")]
    [InlineData("$ecretPassw0rd")]
    [InlineData("a/b")]
    public void Secret_that_only_resembles_a_reference_is_used(string secret)
    {
        LoadedConfig loaded = Load($"{Management}={secret}", "-set=acl.enabled=true");
        Assert.Equal(secret, loaded.Config.Acl.Tokens.Master);
        Assert.Empty(loaded.Warnings);
    }

    [Fact]
    public void Overridden_reference_is_not_reported() =>
        Assert.Empty(Load($"{Management}=$A", "-set=acl.tokens.master=b", "-set=acl_master_token=$C", "-set=acl.enabled=true").Warnings);

    [Theory]
    [InlineData("a b # the servers, it's two", "a", "b")]
    [InlineData("\"a b\"\t#servers", "a", "b")]
    [InlineData("[\"a\"] # one", "a")]
    [InlineData("# first\na\n# second\nb", "a", "b")]
    [InlineData("provider=vsphere tag_name=\"x #y\" # cloud", "provider=vsphere tag_name=\"x #y\"")]
    [InlineData(" # none")]
    public void Comment_is_no_address(string text, params string[] expected)
    {
        AgentConfig config = Load($"CONSUL_FAST_RETRY_JOIN={text}").Config;
        Assert.Equal(expected, config.Join.RetryLan);
        Assert.Equal("comment in environment variable CONSUL_FAST_RETRY_JOIN", Assert.Single(config.IgnoredSources));
    }

    /// <param name="inputs">Flags, and variables as <c>NAME=value</c>.</param>
    private static LoadedConfig Load(params string[] inputs)
    {
        var setup = new ConfigSetup();
        foreach (string[] pair in inputs.Where(static input => input[0] != '-').Select(static input => input.Split('=', 2)))
            setup.Variables[pair[0]] = pair[1];
        return setup.Load([.. ConfigSetup.ServerFlags, .. inputs.Where(static input => input[0] == '-')]);
    }
}
