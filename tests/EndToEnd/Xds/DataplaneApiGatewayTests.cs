using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>An API gateway as consul-k8s runs it: in the catalog, without a port, and with its certificate in files.</summary>
public sealed class DataplaneApiGatewayTests(DataplaneCluster cluster) : IClassFixture<DataplaneCluster>
{
    private const string Secrets = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret";

    [Fact]
    public async Task Only_a_token_with_mesh_read_gets_the_listeners_and_certificates()
    {
        await cluster.PutAsync("catalog/register", $$"""
            {"Node":"{{DataplaneCluster.Node}}","Address":"127.0.0.1","Service":{"Kind":"api-gateway","ID":"gw-0","Service":"gw","Address":"127.0.0.2"} }
            """);
        await cluster.PutAsync("config", """{"Kind":"file-system-certificate","Name":"site","Certificate":"/site.crt","PrivateKey":"/site.key"}""");
        await cluster.PutAsync("config", """
            {"Kind":"api-gateway","Name":"gw",
             "Listeners":[{"Name":"tls","Port":443,"Protocol":"tcp","TLS":{"Certificates":[{"Kind":"file-system-certificate","Name":"site"}]}}]}
            """);
        await cluster.PutAsync("config", """{"Kind":"tcp-route","Name":"db","Parents":[{"Name":"gw"}],"Services":[{"Name":"db"}]}""");
        await DataplaneCluster.RegisterAsync(cluster.Leader, "db");
        string token = (await cluster.PutAsync("acl/token", """
            {"TemplatedPolicies":[{"TemplateName":"builtin/api-gateway","TemplateVariables":{"Name":"gw"}}]}
            """)).GetProperty("SecretID").GetString()!;

        using DeltaClient envoy = cluster.Connect("gw-0", token);
        await envoy.FollowAsync(() => envoy[DeltaClient.Listeners].ContainsKey("db:127.0.0.2:443")
            && envoy[DeltaClient.Endpoints].Values.SelectMany(DeltaClient.GetPorts).Any());
        envoy.Send(Secrets, ["site"]);
        DeltaUpdate secrets = (await envoy.ReceiveAsync())!;
        Assert.Equal(Secrets, secrets.Type);
        Assert.Contains("/site.key", Encoding.Latin1.GetString(Assert.Single(secrets.Resources).Encoded), StringComparison.Ordinal);

        using DeltaClient restricted = cluster.Connect("gw-0", await cluster.CreateIdentityAsync("gw"));
        restricted.Send(Secrets, ["site"]);
        await restricted.FollowAsync();
        Assert.Empty(restricted.Updates.SelectMany(static update => update.Resources));
    }
}
