using System.Text;
using Consul.Fast.Storage.Tables;
using CsCheck;

namespace Consul.Fast.Storage.Tests.Tables;

public sealed class RowKeyTests
{
    private static readonly Gen<string> s_name = Gen.Char["\0\u0001\u0002aAbé"].Array[0, 4].Select(static letters => new string(letters));

    [Fact]
    public void Keys_have_the_order_of_their_parts() => Gen.Select(s_name, s_name, s_name, s_name).Holds(
        static (node, id, otherNode, otherId) =>
        {
            int expected = Compare(node, otherNode) is not 0 and var order ? order : Compare(id, otherId);
            Assert.Equal(expected, Math.Sign(CreateKey(node, id).AsSpan().SequenceCompareTo(CreateKey(otherNode, otherId))));
        },
        rounds: 5000);

    [Fact]
    public void A_scope_matches_only_the_keys_of_its_name() => Gen.Select(s_name, s_name, s_name).Holds(
        static (node, id, other) =>
        {
            Assert.Equal(node.ToLowerInvariant(), RowKey.ReadScope(CreateKey(node, id)));
            Assert.Equal(Compare(node, other) == 0, CreateKey(node, id).AsSpan().StartsWith(RowKey.GetScope(other)));
        },
        rounds: 5000);

    [Fact]
    public void A_name_can_grow_beyond_the_stack_buffer_when_it_is_escaped()
    {
        string name = new('\0', KeyBuilder.StackSize);

        Assert.Equal(name, RowKey.ReadScope(RowKey.GetScope(name)));
    }

    private static byte[] CreateKey(string node, string id) => [.. RowKey.GetScope(node), .. RowKey.FromName(id)];

    private static int Compare(string left, string right) => Math.Sign(
        Encoding.UTF8.GetBytes(left.ToLowerInvariant()).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(right.ToLowerInvariant())));
}
