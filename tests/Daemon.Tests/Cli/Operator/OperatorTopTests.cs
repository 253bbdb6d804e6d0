namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class OperatorTopTests
{
    [Fact]
    public async Task Blocking_queries_and_forwarding_servers_are_marked()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/agent/top?seconds=5", """
            {"Seconds":5,"Requests":20,
             "Clients":[{"Name":"10.0.0.2","Requests":10,"Milliseconds":20,"Server":"s2"},{"Name":"10.0.0.7","Requests":5,"Blocking":5}],
             "Paths":[{"Name":"KVS.Get","Requests":15,"Milliseconds":20,"Blocking":5}],
             "Watchers":[{"Client":"10.0.0.7","Request":"KVS.Get","Waiting":900}]}
            """);
        const string Expected = """
            20 requests in 5 seconds

            Client    Per Second  Mean Time  Note
            10.0.0.2  2.0         2.00 ms    forwarded by server s2; run top there for its clients
            10.0.0.7  1.0         -          5 of 5 blocking

            Request   Per Second  Mean Time  Note
            KVS.Get   3.0         2.00 ms    5 of 15 blocking
            (others)  1.0         -

            Waiting Client  Request  Waiting
            10.0.0.7        KVS.Get  900

            """;
        Assert.Equal(new CliRun(0, Expected, ""), await agent.Run("operator", "top"));
    }
}
