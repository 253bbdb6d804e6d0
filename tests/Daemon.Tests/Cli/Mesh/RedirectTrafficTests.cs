using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Cli.Connect.Redirect;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The input checks of <c>connect redirect-traffic</c>. Every command names a missing namespace, so none can change rules.</summary>
public sealed class RedirectTrafficTests
{
    [Theory]
    [InlineData("-proxy-id=web", "-proxy-uid is required")]
    [InlineData("-proxy-uid=1", "either -proxy-id or -proxy-inbound-port are required")]
    [InlineData("-proxy-uid=1 -proxy-id=web -proxy-outbound-port=2", "cannot be provided together with -proxy-id")]
    [InlineData("-proxy-uid=1 -proxy-id=web", "service web is not a proxy service")]
    [InlineData("-proxy-uid=1 -proxy-id=socket", "ProxyInboundPort is required")]
    public async Task Invalid_input_is_reported(string flags, string error)
    {
        using var agent = new StubAgent();
        agent.Respond("GET /v1/agent/service/web", """{"ID":"web"}""").Respond("GET /v1/agent/service/socket", """{"Kind":"connect-proxy"}""");
        CliRun run = await agent.Run(["connect", "redirect-traffic", "-netns=/none/net", .. flags.Split(' ')]);
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("80 443")]
    [InlineData("80\n443")]
    [InlineData("-1")]
    public void A_value_must_be_one_word(string port) =>
        Assert.Throws<CommandException>(() => new RedirectRules("1", 2, 3) { ExcludedInboundPorts = [port] }.Format([]));
}
