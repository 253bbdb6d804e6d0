namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class ExampleCommandTests
{
    [Fact]
    public async Task Each_listed_example_is_the_file_of_the_repository()
    {
        string[] names = (await CliRun.Create("example")).Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(["grafana", "policies", "prometheus"], names.Select(static name => name.Split('/')[0]).Distinct());
        foreach (string name in names)
        {
            string expected = File.ReadAllText(Path.Combine(Checkout.Root(), "examples", name), System.Text.Encoding.Latin1);
            Assert.Equal(new CliRun(0, expected, ""), await CliRun.Create("example", name));
        }
    }

    [Fact]
    public async Task Unknown_name_lists_the_examples()
    {
        CliRun run = await CliRun.Create("example", "alerts.yml");
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.Contains("\nprometheus/alerts.yml\n", run.Error, StringComparison.Ordinal);
    }
}
