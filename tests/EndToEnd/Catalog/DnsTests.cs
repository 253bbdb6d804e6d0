using System.Net;
using System.Net.Sockets;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the DNS interface of a running agent. The records for each name are covered by unit tests.</summary>
[Trait("Platform", "uses sockets")]
public sealed class DnsTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private Agent Agent => shared.Agent;

    [Fact]
    public async Task Service_is_found_over_both_transports()
    {
        Assert.Equal(200, (await Agent.Api.Put("/v1/agent/service/register", """{"Name":"found","Port":80,"Address":"192.0.2.1"}""")).Status);
        await Until.True(
            async () => (await DnsClient.QueryAsync(Agent.DnsPort, "found.service.consul", "A")).Answers.Length == 1, "the service");
        byte[] question = DnsMessage.Query("FOUND.service.consul", "SRV");
        DnsMessage response = await DnsClient.QueryAsync(Agent.DnsPort, question);
        Assert.Equal(["FOUND.service.consul. 0 IN SRV 1 1 80 c0000201.addr.dc1.consul."], response.Answers);
        Assert.Contains("c0000201.addr.dc1.consul. 0 IN A 192.0.2.1", response.Additional);
        Assert.Equal(response.Text, (await DnsClient.QueryTogetherAsync(Agent.DnsPort, question))[0].Text);
        Assert.Contains($"DNS: {Agent.DnsPort})", Agent.Output.Text);
    }

    /// <summary>Sends more queries than Consul accepts on one connection.</summary>
    [Fact]
    public async Task Queries_can_be_pipelined_on_a_connection()
    {
        byte[][] questions = [.. Enumerable.Range(0, 300).Select(static id => DnsMessage.Query("n1.node.consul", "A", id))];
        List<DnsMessage> answers = await DnsClient.QueryTogetherAsync(Agent.DnsPort, questions);
        Assert.Equal(Enumerable.Range(0, 300), answers.Select(static response => response.Id));
        Assert.All(answers, static response => Assert.Equal(["n1.node.consul. 0 IN A 127.0.0.1"], response.Answers));
    }

    [Fact]
    public async Task Connection_without_a_complete_query_is_closed()
    {
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await silent.ConnectAsync(IPAddress.Loopback, Agent.DnsPort);
        // Send an incomplete query.
        await silent.SendAsync(DnsClient.Frame(DnsMessage.Query("n1.node.consul", "A"))[..9]);
        using var deadline = new CancellationTokenSource(Until.Deadline);
        int received = 0;
        try
        {
            received = await silent.ReceiveAsync(new byte[10], deadline.Token);
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            // A reset also counts as closing the connection.
        }

        Assert.Equal(0, received);
    }

    [Fact]
    public async Task Invalid_queries_get_error_codes()
    {
        Assert.Equal("FORMERR qr rd\n", (await DnsClient.QueryAsync(Agent.DnsPort, DnsMessage.Query("x", "A")[..^3])).Text);
        Assert.Equal("NOTIMP qr rd\n", (await DnsClient.QueryAsync(Agent.DnsPort, DnsMessage.Query("x", "A", flags: 0x2900))).Text);
        Assert.Equal(
            "REFUSED qr rd\n? example.com. IN A\n", (await DnsClient.QueryAsync(Agent.DnsPort, "example.com", "A", payload: null)).Text);
    }

    /// <summary>Sends more queries than the agent and the kernel can queue. Later queries must be answered normally.</summary>
    [Fact]
    [Trait("Suite", "Timed")]
    public async Task Agent_recovers_after_a_query_flood()
    {
        using var flood = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        await flood.ConnectAsync(IPAddress.Loopback, Agent.DnsPort);
        byte[] question = DnsMessage.Query("7f000001.addr.consul", "A");
        for (int i = 0; i < 50_000; i++) await flood.SendAsync(question);
        var watch = System.Diagnostics.Stopwatch.StartNew();
        // The kernel drops datagrams while its queue is full, so the first attempt may be lost.
        Assert.Equal("NOERROR", (await DnsClient.QueryAsync(Agent.DnsPort, question, TimeSpan.FromMilliseconds(200))).Code);
        Assert.True(watch.Elapsed < TimeSpan.FromSeconds(5), $"{watch.Elapsed}");
    }

    /// <summary>A client accepts a response only from the address it queried.</summary>
    [Fact]
    [Trait("LinuxOnly", "needs IP_PKTINFO")]
    public async Task Response_is_sent_from_the_queried_address()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"addresses":{"dns":"0.0.0.0"}}""" });
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        await client.ConnectAsync(IPAddress.Parse("127.0.0.9"), agent.DnsPort);
        using var deadline = new CancellationTokenSource(Until.Deadline);
        byte[] response = new byte[1000];
        await client.SendAsync(DnsMessage.Query("7f000001.addr.consul", "A"));
        int length = await client.ReceiveAsync(response, deadline.Token);
        Assert.Single(DnsMessage.Parse(response.AsSpan(0, length)).Answers);
    }

    [Fact]
    public async Task Large_responses_honor_the_EDNS_payload_size()
    {
        const int Count = 90;
        await Task.WhenAll(Enumerable.Range(1, Count).Select(i => Agent.Api.Put(
            "/v1/catalog/register", $$$"""{"Node":"long{{{i}}}","Address":"10.0.1.{{{i}}}","Service":{"Service":"long","Port":{{{i}}}}}""")));
        DnsMessage response = await DnsClient.QueryAsync(Agent.DnsPort, "long.service.consul", "SRV", payload: 16_000);
        Assert.Equal((Count, Count + 1), (response.Answers.Length, response.Additional.Length));
        Assert.InRange(
            (await DnsClient.QueryAsync(Agent.DnsPort, "long.service.consul", "SRV", payload: 4096)).Answers.Length, 50, Count - 1);
    }

    /// <summary>One recursor never responds and the other resolves the name; both are local mocks.</summary>
    [Fact]
    public async Task Unresponsive_recursor_does_not_stall_queries()
    {
        using var silent = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        using var knowing = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        Task responding = RespondAsync(knowing);
        string config = $$$"""
            {"recursors":["{{{silent.Client.LocalEndPoint}}}","{{{knowing.Client.LocalEndPoint}}}"],"dns_config":{"recursor_timeout":"300ms"}}
            """;
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = config });
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/node/n1")).Text.Length > 4, "the agent's own node is known");
        Task<DnsMessage> first = DnsClient.QueryAsync(agent.DnsPort, "example.com", "A");
        Assert.Equal(["n1.node.consul. 0 IN A 127.0.0.1"], (await DnsClient.QueryAsync(agent.DnsPort, "n1.node.consul", "A")).Answers);
        Assert.Equal(["example.com. 60 IN A 192.0.2.99"], (await first).Answers);
        while (silent.Available > 0) await silent.ReceiveAsync();
        for (int i = 0; i < 20; i++) Assert.Single((await DnsClient.QueryAsync(agent.DnsPort, "example.com", "A")).Answers);
        Assert.Equal(0, silent.Available);

        await agent.Api.Put("/v1/agent/service/register", """{"Name":"alias","Port":80,"Address":"example.com"}""");
        string[] expected = ["alias.service.consul. 0 IN CNAME example.com.", "example.com. 0 IN A 192.0.2.99"];
        await Until.True(
            async () => (await DnsClient.QueryAsync(agent.DnsPort, "alias.service.consul", "A")).Answers.SequenceEqual(expected), "the host behind the alias");
        knowing.Close();
        await responding;
    }

    [Fact]
    public async Task Host_name_resolves_to_both_families_although_the_first_recursor_rejects_the_query()
    {
        using var knowing = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        Task responding = RespondAsync(knowing);
        // The shared agent has no recursors, so it refuses names outside its domain.
        string config = $$"""{"recursors":["127.0.0.1:{{Agent.DnsPort}}","{{knowing.Client.LocalEndPoint}}"]}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = config });
        const string Registration = """{"Node":"db","Address":"192.0.2.1","Service":{"Service":"db","Port":1,"Address":"example.com"}}""";
        (await agent.Api.Put("/v1/catalog/register", Registration)).Expect(200);
        const string Alias = "db.service.consul. 0 IN CNAME example.com.";
        const string V4 = "example.com. 0 IN A 192.0.2.99", V6 = "example.com. 0 IN AAAA 2001:db8::63";

        Assert.Equal([Alias, V4], (await DnsClient.QueryAsync(agent.DnsPort, "db.service.consul", "A")).Answers);
        Assert.Equal([Alias, V6], (await DnsClient.QueryAsync(agent.DnsPort, "db.service.consul", "AAAA")).Answers);
        Assert.Equal([V4, V6], (await DnsClient.QueryAsync(agent.DnsPort, "db.service.consul", "SRV")).Additional[..2]);
        knowing.Close();
        await responding;
    }

    [Fact]
    public async Task Recursor_that_is_the_agent_itself_yields_servfail()
    {
        int port = Ports.Free();
        string config = $$$"""{"recursors":["127.0.0.1:{{{port}}}"],"dns_config":{"recursor_timeout":"10m"}}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = config, Flags = [$"-dns-port={port}"] });

        Assert.Equal("SERVFAIL", (await DnsClient.QueryAsync(port, "example.com", "A")).Code);
        Assert.Equal("SERVFAIL", (await DnsClient.QueryTogetherAsync(port, DnsMessage.Query("example.com", "A")))[0].Code);
        await Until.True(() => agent.Output.Contains("a recursor sends queries back to this agent"), "the loop is logged");
    }

    [Fact]
    public async Task Port_in_use_is_reported()
    {
        using var taken = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        int port = ((IPEndPoint)taken.Client.LocalEndPoint!).Port;
        using Agent agent = Agent.Launch(new AgentOptions { Flags = [$"-dns-port={port}"] });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains($"listen udp 127.0.0.1:{port}: bind: address already in use", agent.Output.Text);
    }

    /// <summary>Answers every query with an A or AAAA record until the socket is closed.</summary>
    private static async Task RespondAsync(UdpClient server)
    {
        try
        {
            while (true)
            {
                UdpReceiveResult question = await server.ReceiveAsync();
                byte[] message = question.Buffer;
                int end = 12;
                while (message[end] != 0) end += message[end] + 1;
                end += 5;
                byte type = message[end - 3];
                byte[] address = IPAddress.Parse(type == 1 ? "192.0.2.99" : "2001:db8::63").GetAddressBytes();
                byte[] record = [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 60, 0, (byte)address.Length, .. address];
                byte[] response = [.. message[..2], 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0, .. message[12..end], .. record];
                await server.SendAsync(response, question.RemoteEndPoint);
            }
        }
        catch (Exception closed) when (closed is ObjectDisposedException or SocketException)
        {
            // The test is over.
        }
    }
}
