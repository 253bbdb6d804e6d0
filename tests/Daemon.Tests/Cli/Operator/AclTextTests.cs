using System.Text.Json;
using Consul.Fast.Daemon.Cli.Acl;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class AclTextTests
{
    [Fact]
    public void Token_list_allocates_in_proportion_to_its_length() => Assert.InRange(Measure(2000), 0, 12 * Measure(200));

    private static long Measure(int count)
    {
        using var tokens = JsonDocument.Parse(JsonSerializer.Serialize(Enumerable.Repeat(new { AccessorID = "a" }, count)));
        long before = GC.GetAllocatedBytesForCurrentThread();
        string text = new AclText(meta: false).Tokens(tokens.RootElement);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Equal(count, text.AsSpan().Count("AccessorID:       a\n"));
        return allocated;
    }
}
