using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>The default partition is accepted wherever later Consul versions name one. Any other partition is rejected by name.</summary>
public sealed class PartitionTests
{
    private const string Rejection = "Partitions are a Consul Enterprise feature: partition \"blue\" does not exist, use \"default\"";

    [Fact]
    public void Agent_in_the_default_partition_starts_without_a_warning() =>
        Assert.Equal(ConfigSetup.Server().Warnings, ConfigSetup.Server("partition = \"default\"").Warnings);

    [Theory]
    [InlineData("service { name = \"a\" partition = \"NAME\" }")]
    [InlineData("services = [{ name = \"a\" checks = [{ ttl = \"5s\" partition = \"NAME\" }] }]")]
    [InlineData("check { name = \"a\" ttl = \"5s\" partition = \"NAME\" }")]
    [InlineData("""
        service { name = "a" port = 1 connect { sidecar_service { proxy {
          upstreams = [{ destination_name = "b" local_bind_port = 2 destination_partition = "NAME" }] } } } }
        """)]
    [InlineData("config_entries { bootstrap = [{ kind = \"mesh\" partition = \"NAME\" }] }")]
    public void Agent_files_accept_only_the_default_partition(string hcl)
    {
        Assert.Equal(ConfigSetup.Server().Warnings, ConfigSetup.Server(In("default", hcl)).Warnings);
        Assert.Contains(Rejection, ConfigSetup.AssertRejected(In("blue", hcl)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kind = \"service-defaults\" name = \"a\" partition = \"NAME\"", "Partition")]
    [InlineData("kind = \"service-resolver\" name = \"a\" redirect { service = \"b\" partition = \"NAME\" }", "Redirect.Partition")]
    [InlineData("Kind = \"service-intentions\" Name = \"a\" Sources = [{ Name = \"b\" Partition = \"NAME\" }]", "Sources[0].Partition")]
    public void Entries_in_hcl_accept_only_the_default_partition(string hcl, string path)
    {
        Assert.Equal("", Decode(In("default", hcl)));
        Assert.Contains($"'{path}': {Rejection}", Decode(In("blue", hcl)), StringComparison.Ordinal);

        static string Decode(string text)
        {
            Assert.True(FileSource.TryParseRaw(text, json: false, out ConfigObject written, out string error), error);
            return EntryDecoder.TryDecode(written, EntryAuthor.Person, out _, out error) ? "" : error;
        }
    }

    [Theory]
    [InlineData("/v1/config", """{"Kind":"service-defaults","Name":"a","UpstreamConfig":{"Overrides":[{"Name":"b","Partition":"NAME"}]}}""")]
    [InlineData("/v1/config", """{"Kind":"ingress-gateway","Name":"a","Listeners":[{"Port":1,"Services":[{"Name":"b","Partition":"NAME"}]}]}""")]
    [InlineData("/v1/catalog/register", """{"Node":"n2","Address":"127.0.0.1","Service":{"Service":"a","Partition":"NAME"}}""")]
    [InlineData("/v1/session/create", """{"Node":"n1","Checks":[],"Partition":"NAME"}""")]
    [InlineData("/v1/catalog/register?partition=NAME", """{"Node":"n2","Address":"127.0.0.1"}""")]
    [InlineData("/v1/txn?partition=NAME", """[{"KV":{"Verb":"set","Key":"a"}}]""")]
    [InlineData("/v1/txn", """[{"KV":{"Verb":"set","Key":"a","Partition":"NAME"}}]""")]
    [InlineData("/v1/kv/a?partition=NAME", "1")]
    public async Task Requests_accept_only_the_default_partition(string target, string body)
    {
        await using TestServer server = await TestServer.StartAsync();
        Assert.Equal(200, (await server.PutAsync("/v1/catalog/register", """{"Node":"n1","Address":"127.0.0.1"}""")).Status);
        Reply accepted = await server.PutAsync(In("default", target), In("default", body));
        Assert.True(accepted.Status == 200, accepted.Body);
        Reply rejected = await server.PutAsync(In("blue", target), In("blue", body));
        Assert.Equal(400, rejected.Status);
        Assert.Contains(Rejection, rejected.Body, StringComparison.Ordinal);
    }

    private static string In(string partition, string text) => text.Replace("NAME", partition, StringComparison.Ordinal);
}
