namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Checks that every flag either takes effect or is rejected, and is never silently ignored.</summary>
public sealed class ForgottenFlagTests
{
    [Theory]
    [InlineData("kv put -modify-index=5 k v", "Error! Cannot specify -modify-index without -cas!")]
    [InlineData("kv put -session=s k v", "Error! Cannot specify -session without -acquire or -release!")]
    [InlineData("kv put -cas -acquire -session=s k v", "Error! Only one of -cas, -acquire and -release may be given")]
    [InlineData("services register -meta=a=b -tag=c web.json", "Service registration requires arguments or flags, not both: -meta, -tag")]
    [InlineData("services register -port=80", "Service registration requires -name in addition to -port.")]
    [InlineData("services register web.json -name=x", "Flags must come before the arguments, but -name=x comes after them")]
    [InlineData("services deregister -id=x web.json", "Service deregistration requires arguments or -id, not both.")]
    [InlineData("kv get k -recurse", "Flags must come before the arguments, but -recurse comes after them")]
    public async Task Flag_without_effect_is_rejected(string line, string expected)
    {
        using var agent = new StubAgent { Otherwise = (200, "true") };
        Assert.Equal(new CliRun(1, "", expected + "\n"), await agent.Run(line.Split(' ')));
        Assert.Empty(agent.Requests);
    }

    [Fact]
    public async Task Data_may_resemble_a_flag()
    {
        using var agent = new StubAgent { Otherwise = (200, "true") };
        Assert.Equal(0, (await agent.Run("kv", "put", "k", "-cas")).Exit);
        Assert.Equal(0, (await agent.Run("kv", "delete", "--", "-recurse")).Exit);
        Assert.Equal(["PUT /v1/kv/k -cas", "DELETE /v1/kv/-recurse"], agent.Requests);
    }

    [Fact]
    public async Task Files_without_a_service_print_a_warning()
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory("consul-fast-services-").FullName, "a.json");
        await File.WriteAllTextAsync(file, """{"check":{"name":"c","ttl":"1m"}}""");
        using var agent = new StubAgent();
        Assert.Equal(
            new CliRun(0, "", "This command ignores checks outside a \"service\" block.\nNo service is defined in the given files, so nothing was registered.\n"),
            await agent.Run("services", "register", file));
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }

    [Theory]
    [InlineData("""{"service":{"name":"web"},"check":{"name":"c","service_id":"web","ttl":"1m"}}""", "ignores checks outside")]
    [InlineData("""{"Name":"web","Port":80}""", "put the fields into a \"service\" block")]
    public async Task Definition_outside_a_service_block_is_explained(string content, string expected)
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory("consul-fast-services-").FullName, "web.json");
        await File.WriteAllTextAsync(file, content);
        using var agent = new StubAgent();
        Assert.Contains(expected, (await agent.Run("services", "register", file)).Error, StringComparison.Ordinal);
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }

    [Theory]
    [InlineData("register")]
    [InlineData("deregister")]
    public async Task Skipping_the_only_file_is_an_error(string command)
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory("consul-fast-services-").FullName, "web.conf");
        await File.WriteAllTextAsync(file, """{"service":{"name":"web"}}""");
        using var agent = new StubAgent();
        (int exit, _, string error) = await agent.Run("services", command, file);
        Assert.Equal(1, exit);
        Assert.Contains($"nothing was {command}ed, because {file} was skipped", error, StringComparison.Ordinal);
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }
}
