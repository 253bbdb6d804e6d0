using Consul.Fast.Daemon.Config;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Checks that no security setting requested by the operator is silently ignored.</summary>
public sealed class MissingGuardTests
{
    [Theory]
    [InlineData("acl { enabled = false, default_policy = \"deny\", tokens { master = \"t\" } }")]
    [InlineData("acl { enabled = false }\nacl_datacenter = \"dc1\"")]
    [InlineData("acl { default_policy = \"allow\", enable_token_replication = false, tokens { agent = \"a\", default = \"d\" } }")]
    [InlineData("ports { https = -1 }\nauto_config { enabled = false }")]
    public void Config_that_requests_no_protection_is_accepted(string hcl)
    {
        AgentConfig config = ConfigSetup.Server(hcl).Config;
        Assert.Equal((false, "allow"), (config.Acl.Enabled, config.Acl.AppliedPolicy));
    }

    [Fact]
    public void Acl_settings_are_applied_as_configured()
    {
        AgentConfig config = ConfigSetup.Server("acl { enabled = true, default_policy = \"deny\", tokens { agent = \"a\", default = \"d\" } }").Config;
        Assert.Equal((true, "deny", "a", "d"), (config.Acl.Enabled, config.Acl.AppliedPolicy, config.Acl.Tokens.Agent, config.Acl.Tokens.Default));
    }

    [Fact]
    public void Unsupported_setting_is_rejected_in_flags_and_variables()
    {
        Assert.StartsWith(
            "connect.enable_mesh_gateway_wan_federation: ",
            Assert.Throws<ConfigException>(() => new ConfigSetup().Load("-dev", "-hcl=connect { enable_mesh_gateway_wan_federation = true }")).Message,
            StringComparison.Ordinal);
        var setup = new ConfigSetup();
        setup.Variables["CONSUL_FAST_CONNECT__ENABLE_MESH_GATEWAY_WAN_FEDERATION"] = "true";
        Assert.StartsWith("connect.enable_mesh_gateway_wan_federation: ", Assert.Throws<ConfigException>(() => setup.Load("-dev")).Message, StringComparison.Ordinal);
    }
}
