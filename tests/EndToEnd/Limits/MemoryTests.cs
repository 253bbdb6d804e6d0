using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Memory used by deleted data is returned to the OS.</summary>
[StartsFirst]
public sealed class MemoryTests
{
    private const int Keys = 400;
    private static readonly string s_value = new('x', 400_000);
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Memory_of_deleted_keys_is_released()
    {
        using Agent agent = await Agent.StartAsync();
        for (int key = 0; key < Keys; key++)
        {
            (await agent.Api.Put(string.Create(CultureInfo.InvariantCulture, $"/v1/kv/big/{key}"), s_value)).Expect(200);
        }

        long full = agent.ResidentBytes;
        Assert.True(full > 150_000_000, $"{full} bytes");
        (await agent.Api.Delete("/v1/kv/big/?recurse")).Expect(200);
        await Until.True(() => agent.ResidentBytes < full / 2, $"less than half of {full} bytes", s_deadline);
    }
}
