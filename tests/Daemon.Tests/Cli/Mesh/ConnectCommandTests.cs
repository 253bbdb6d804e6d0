namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class ConnectCommandTests
{
    private const string Path = "/v1/connect/ca/configuration";

    [Fact]
    public async Task Get_config_prints_tab_indented_json()
    {
        using StubAgent agent = new StubAgent().Respond(
            "GET " + Path, """{"Provider":"consul","Config":{"LeafCertTTL":"50h"},"State":null,"ForceWithoutCrossSigning":false,"CreateIndex":5,"ModifyIndex":21}""");
        Assert.Equal(
            new CliRun(
                0,
                "{\n\t\"Provider\": \"consul\",\n\t\"Config\": {\n\t\t\"LeafCertTTL\": \"50h\"\n\t},\n\t\"State\": null,\n"
                    + "\t\"ForceWithoutCrossSigning\": false,\n\t\"CreateIndex\": 5,\n\t\"ModifyIndex\": 21\n}\n",
                ""),
            await agent.Run("connect", "ca", "get-config"));
    }

    [Fact]
    public async Task Set_config_sends_the_file()
    {
        string file = System.IO.Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, """{"Provider":"consul","Config":{"LeafCertTTL":"49h"},"Novelty":1}""");
            using StubAgent agent = new StubAgent().Respond("PUT " + Path, "");
            Assert.Equal(new CliRun(0, "Configuration updated!\n", ""), await agent.Run("connect", "ca", "set-config", "-config-file", file));
            Assert.Equal(
                $$"""PUT {{Path}} {"Provider":"consul","Config":{"LeafCertTTL":"49h"},"State":null,"ForceWithoutCrossSigning":false,"CreateIndex":0,"ModifyIndex":0}""",
                agent.Requests[0]);
            using StubAgent rejecting = new StubAgent { Otherwise = (500, "could not initialize provider: unknown CA provider \"zz\"") };
            Assert.Equal(
                new CliRun(1, "", "Error setting CA configuration: Unexpected response code: 500 (could not initialize provider: unknown CA provider \"zz\")\n"),
                await rejecting.Run("connect", "ca", "set-config", "-config-file", file));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Set_config_needs_a_file()
    {
        using var agent = new StubAgent();
        Assert.Equal(new CliRun(1, "", "The -config-file flag is required\n"), await agent.Run("connect", "ca", "set-config"));
        Assert.Equal(
            new CliRun(1, "", "Error reading config file: open nofile: no such file or directory\n"),
            await agent.Run("connect", "ca", "set-config", "-config-file", "nofile"));
    }
}
