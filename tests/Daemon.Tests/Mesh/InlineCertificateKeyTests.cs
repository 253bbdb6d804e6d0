using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Envoy.ApiGateways;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Mesh;

public sealed class InlineCertificateKeyTests
{
    [Theory]
    [InlineData("operator = \"read\"", false)]
    [InlineData("mesh = \"read\"", false)]
    [InlineData("operator = \"write\"", true)]
    [InlineData("mesh = \"write\"", true)]
    public async Task Http_api_needs_mesh_write_for_the_key_and_the_agent_of_a_gateway_does_not(string rules, bool hasKey)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.ManageAsync("PUT", "/v1/config", ApiGatewayFixture.CreateCertificate("site"));
        string secret = await agent.SecretAsync(rules);
        foreach (string suffix in (string[])["/site", "", "?filter=Name==site"])
        {
            string body = (await agent.SendAsync("GET", "/v1/config/inline-certificate" + suffix, null, secret)).Body;
            Assert.Contains("BEGIN CERTIFICATE", body, StringComparison.Ordinal);
            Assert.Equal((hasKey, hasKey), (body.Contains("PrivateKey", StringComparison.Ordinal), body.Contains("PRIVATE KEY", StringComparison.Ordinal)));
        }

        RpcResult<IConfigEntry?> entry = await agent.Server.Services.CallAsync(
            ConfigEntryMethods.Get, new ConfigEntryQuery { Datacenter = "dc1", Kind = ConfigEntryKinds.InlineCertificate, Name = "site", Token = secret });
        Assert.Contains("PRIVATE KEY", Assert.IsType<InlineCertificateConfigEntry>(entry.Value).PrivateKey, StringComparison.Ordinal);
    }
}
