using Consul.Fast.Net.Protobuf;
using CsCheck;

namespace Consul.Fast.Net.Tests.Protobuf;

public sealed class ProtobufTests
{
    [Fact]
    public void Arbitrary_bytes_never_throw() => Gen.Byte.Array[0, 64].Holds(
        static bytes =>
        {
            var reader = new ProtobufReader(bytes);
            for (int depth = 0; reader.ReadTag() is > 0 and var number; depth++)
            {
                if (number % 4 == 0) reader.ReadText();
                else if (number % 4 == 1) reader.ReadUInt64();
                else if (number % 4 == 2) reader.Leave(reader.Enter());
                else reader.Skip();
                Assert.InRange(depth, 0, 64);
            }

            Assert.Equal(0, reader.ReadTag());
        },
        rounds: 20_000);

    [Fact]
    public void Numbers_and_strings_round_trip() => Gen.Select(Gen.Long, Gen.ULong, Gen.String, Gen.Double).Holds(
        static (signed, unsigned, text, real) =>
        {
            var writer = new ProtobufWriter();
            int part = writer.Begin(3);
            writer.WriteInt64(1, signed);
            writer.WriteUInt64(2, unsigned);
            writer.WriteItem(536_870_911, text);
            writer.WriteFloat(4, real);
            writer.End(part);
            writer.WriteInt32(5, 1);
            var reader = new ProtobufReader(writer.Written);
            Assert.Equal(3, reader.ReadTag());
            int outer = reader.Enter();
            if (signed != 0) Assert.Equal((1, signed), (reader.ReadTag(), reader.ReadInt64()));
            if (unsigned != 0) Assert.Equal((2, unsigned), (reader.ReadTag(), reader.ReadUInt64()));
            Assert.Equal(536_870_911, reader.ReadTag());
            Assert.Equal(System.Text.Encoding.UTF8.GetBytes(text), reader.ReadBytes());
            Assert.Equal((4, real), (reader.ReadTag(), reader.ReadFloat()));
            Assert.Equal(0, reader.ReadTag());
            reader.Leave(outer);
            Assert.Equal((5, 1, 0), (reader.ReadTag(), reader.ReadInt32(), reader.ReadTag()));
            Assert.False(reader.Failed);
        },
        rounds: 2_000);

    [Theory]
    [InlineData(127)]
    [InlineData(128)]
    [InlineData(16_383)]
    [InlineData(16_384)]
    [InlineData(3_000_000)]
    public void Nested_message_gets_the_shortest_length_prefix(int length)
    {
        var writer = new ProtobufWriter();
        int part = writer.Begin(1);
        writer.WriteRaw(new byte[length]);
        writer.End(part);
        var bytes = new ProtobufWriter();
        bytes.WriteBytes(1, new byte[length]);
        Assert.Equal(bytes.Written, writer.Written);
    }

    [Theory]
    [InlineData("")]
    [InlineData("08")]
    [InlineData("08ffffffffffffffffff")]
    [InlineData("0a05")]
    [InlineData("0aff")]
    [InlineData("0affffffffffffffffff01")]
    [InlineData("0b")]
    [InlineData("00")]
    [InlineData("0801")]
    [InlineData("0900")]
    public void Reading_a_malformed_string_field_fails(string hex)
    {
        var reader = new ProtobufReader(Convert.FromHexString(hex));
        reader.ReadTag();
        Assert.Equal("", reader.ReadText());
        Assert.True(reader.Failed);
        Assert.Equal(0, reader.ReadTag());
    }
}
