using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Checks that an RPC that cannot name a cluster peer is rejected, instead of reading or changing the local catalog.</summary>
public sealed class PeerRequestTests
{
    [Theory]
    [InlineData("catalog/register", """{"Node":"x","Address":"10.0.0.1","PeerName":"east"}""", "register requests")]
    [InlineData("catalog/register", """{"Node":"x","Address":"10.0.0.1","Service":{"Service":"s","PeerName":"east"}}""", "register requests")]
    [InlineData("catalog/deregister", """{"Node":"x","PeerName":"east"}""", "deregister requests")]
    [InlineData("txn", """[{"Node":{"Verb":"delete","Node":{"Node":"x","PeerName":"east"}}}]""", "run transactions")]
    [InlineData("txn", """[{"Node":{"Verb":"get","Node":{"Node":"x","PeerName":"east"}}}]""", "run transactions")]
    public async Task Http_body_cannot_address_imported_rows(string path, string body, string action)
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.PutAsync("/v1/" + path, body);
        Assert.Equal((500, $"cannot {action} with PeerName in them", 0), (reply.Status, reply.Body, server.Store.Current.Level));
    }

    [Theory]
    [InlineData("Catalog.ListServices", """{"PeerName":"PEER"}""")]
    [InlineData("Catalog.GatewayServices", """{"ServiceName":"web","PeerName":"PEER"}""")]
    [InlineData("Coordinate.ListNodes", """{"PeerName":"PEER"}""")]
    [InlineData("Catalog.Register", """{"Node":"a","Address":"a","PeerName":"PEER","NodeMeta":{"PeerName":"user data"}}""")]
    [InlineData("Catalog.Register", """{"Node":"a","Address":"a","PeerName":"","Service":{"Service":"web","PeerName":"PEER"}}""")]
    [InlineData("Catalog.Register", """{"Node":"a","Address":"a","Checks":[{"Name":"c","PeerName":"PEER"}]}""")]
    [InlineData("Catalog.Deregister", """{"Node":"n1","PeerName":"PEER"}""")]
    [InlineData("Txn.Apply", """{"Ops":[{"Node":{"Verb":"delete","Node":{"Node":"n1","PeerName":"PEER"}}}]}""")]
    [InlineData("Txn.Read", """{"Ops":[{"Check":{"Verb":"get","Check":{"Node":"n1","CheckID":"serfHealth","PeerName":"PEER"}}}]}""")]
    public async Task Request_is_rejected_only_if_it_names_a_peer(string method, string body)
    {
        await using TestServer server = await TestServer.StartAsync();
        await using TestPort port = TestPort.Open(server);
        using var timers = new TimerWheel();
        await using var pool = new RpcPool(new RpcDialer(new TcpDialer()), new RpcPoolSettings { Datacenter = "dc1" }, timers, NullLogger.Instance);
        var call = new RpcMethodCall<FreeMap?, int>(method, FreeMapCodec.Write, static (ref reader) => reader.ReadEncoded().Length);

        ulong version = server.Store.Current.Version;
        Assert.Matches("PeerName|cluster peer", await CallAsync("east"));
        Assert.Equal(version, server.Store.Current.Version);
        Assert.Null(await CallAsync(""));

        async Task<string?> CallAsync(string peer)
        {
            using var json = JsonDocument.Parse(body.Replace("PEER", peer, StringComparison.Ordinal));
            return (await pool.CallAsync(new RpcServerAddress("dc1", "n1", port.Address, 2), call, JsonFreeMap.Read(json.RootElement))).Error;
        }
    }
}
