using System.Text;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Net.Tests;

public sealed class RecentStringsTests
{
    [Fact]
    public void Every_text_decodes_as_without_the_table() => Parallel.For(0, 4, static seed =>
    {
        var random = new Random(seed);
        for (int i = 0; i < 20_000; i++)
        {
            byte[] bytes = random.GetItems<byte>(i % 2 == 0 ? "ab"u8 : [(byte)'a', 0, 0xC3, 0xA9], random.Next(i % 3 == 0 ? 80 : 12));
            Assert.Equal(Encoding.UTF8.GetString(bytes), RecentStrings.Get(bytes));
        }
    });

    [Fact]
    public void Recurring_text_allocates_nothing() => Allocations.AssertNone(static () => RecentStrings.Get("dc1"u8));
}
