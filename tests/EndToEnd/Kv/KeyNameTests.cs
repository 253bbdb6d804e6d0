using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A key is written under the name that was given, or not at all.</summary>
public sealed class KeyNameTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private readonly Agent _agent = shared.Agent;

    [Theory]
    [InlineData("safe/a/../b", "safe/b")]
    [InlineData("safe/a/./c", "safe/a/c")]
    [InlineData("safe//d", "safe/d")]
    [InlineData("/safe/e", "safe/e")]
    public async Task Write_to_a_non_canonical_path_touches_no_other_key(string name, string other)
    {
        (await _agent.Api.Put($"/v1/kv/{other}", "kept")).Expect(200);
        string path = "/v1/kv/" + Uri.EscapeDataString(name);
        Assert.Contains($"Invalid name \"{name}\"", (await _agent.Api.Put(path, "lost")).Expect(400).Text);
        (await _agent.Api.Delete(path)).Expect(400);
        (await _agent.Api.Get(path + "?raw")).Expect(301);
        Assert.Equal("kept", (await _agent.Api.Get($"/v1/kv/{other}?raw")).Expect(200).Text);
    }

    [Fact]
    public async Task Command_explains_why_a_name_is_rejected()
    {
        CommandResult result = await _agent.Run("kv", "put", "x/../y", "1");
        Assert.Equal(1, result.Exit);
        Assert.Contains("Invalid name \"x/../y\"", result.Error);
        (await _agent.Api.Get("/v1/kv/y")).Expect(404);
    }
}
