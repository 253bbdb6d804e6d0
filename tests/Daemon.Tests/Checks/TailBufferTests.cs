using System.Text;
using Consul.Fast.Daemon.Outbound;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class TailBufferTests
{
    [Fact]
    public void Tail_of_any_sequence_of_writes_is_retained() =>
        Gen.Select(Gen.Int[1, 40], Gen.String[Gen.Char['a', 'z'], 0, 60].Array[0, 8]).Holds((capacity, writes) =>
        {
            var buffer = new TailBuffer(capacity);
            foreach (string write in writes) buffer.Write(Encoding.UTF8.GetBytes(write));
            string all = string.Concat(writes);
            string tail = all[Math.Max(0, all.Length - capacity)..];
            return buffer.ToString() == tail && buffer.Total == all.Length
                && buffer.ToCapturedText() == (tail.Length < all.Length ? $"Captured {capacity} of {all.Length} bytes\n...\n{tail}" : all);
        });

    [Theory]
    [InlineData("aé€😀b", 1, "b")]
    [InlineData("aé€😀b", 2, "b")]
    [InlineData("aé€😀b", 4, "b")]
    [InlineData("aé€😀b", 5, "😀b")]
    [InlineData("aé€😀b", 7, "😀b")]
    [InlineData("aé€😀b", 8, "€😀b")]
    [InlineData("aé€😀b", 11, "aé€😀b")]
    public void Text_is_cut_at_a_whole_character(string text, int capacity, string expected)
    {
        var buffer = new TailBuffer(capacity);
        buffer.Write(Encoding.UTF8.GetBytes(text));
        Assert.Equal(expected, buffer.ToString());
    }
}
