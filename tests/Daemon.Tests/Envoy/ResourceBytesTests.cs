using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class ResourceBytesTests
{
    private static readonly string[] s_pieces = ["-----BEGIN ", "-----END ", "-----", "a", "bb"];

    private static readonly Gen<byte[]> s_encoding = Gen.Int[0, s_pieces.Length - 1].Array[0, 12]
        .Select(static picks => Encoding.ASCII.GetBytes(string.Concat(picks.Select(static pick => s_pieces[pick]))));

    [Fact]
    public void Sharing_changes_no_byte() => Gen.Select(s_encoding, s_encoding).Holds(static (first, second) =>
    {
        ResourceBytes sibling = new ResourceBytes(first).SharePemBlocks(other: null);
        Assert.Equal(second, new ResourceBytes(second).SharePemBlocks(sibling).Join().ToArray());
        Assert.Equal(first, sibling.Join().ToArray());
    });

    [Fact]
    public void Block_of_a_sibling_is_not_copied()
    {
        string block = $"-----BEGIN CERTIFICATE-----\n{new string('x', 100_000)}\n-----END CERTIFICATE-----\n";
        ResourceBytes sibling = new ResourceBytes(Encoding.ASCII.GetBytes($"api{block}api")).SharePemBlocks(other: null);
        var bytes = new ResourceBytes(Encoding.ASCII.GetBytes($"database{block}database"));
        long before = GC.GetAllocatedBytesForCurrentThread();
        bytes.SharePemBlocks(sibling);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, block.Length / 2);
    }
}
