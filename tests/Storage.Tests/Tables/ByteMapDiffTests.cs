using Consul.Fast.Storage.Tables;
using CsCheck;

namespace Consul.Fast.Storage.Tests.Tables;

public sealed class ByteMapDiffTests
{
    /// <summary>Each step makes a version by changing a run of keys. Long runs change the height of the tree.</summary>
    private static readonly Gen<(int Op, int Start, int Length)> Step =
        Gen.Select(Gen.Int[0, 3], Gen.Int[0, 700], Gen.OneOf(Gen.Int[0, 3], Gen.Int[0, 400]));

    [Fact]
    public void Differences_between_any_two_versions_match_a_full_comparison() => Step.Array[1, 6].Holds(static steps =>
    {
        var edit = new ByteMapEdit<object>(ByteMap<object>.Empty);
        var model = new Dictionary<int, object>();
        List<(ByteMap<object> Map, Dictionary<int, object> Model)> versions = [(edit.Freeze(), [])];
        foreach ((int op, int start, int length) in steps)
        {
            foreach (int number in Enumerable.Range(start, length))
            {
                if (op == 0) Assert.Equal(model.Remove(number), edit.Remove(GetKey(number)));
                else if (op == 1 && model.TryGetValue(number, out object? same)) edit.Set(GetKey(number), same);
                else edit.Set(GetKey(number), model[number] = new object());
            }

            versions.Add((edit.Freeze(), new(model)));
        }

        foreach (var (before, after) in versions.SelectMany(_ => versions, static (left, right) => (left, right)))
        {
            IEnumerable<(int Number, object? Before, object? After)> expected = before.Model.Keys.Union(after.Model.Keys).Order()
                .Select(number => (number, before.Model.GetValueOrDefault(number), after.Model.GetValueOrDefault(number)));
            IEnumerable<(int, object?, object?)> actual = ByteMapDiff.Compare(before.Map, after.Map)
                .Select(static change => ((change.Key[0] << 8) | change.Key[1], change.Before, change.After));
            Assert.True(expected.Where(static change => change.Before != change.After).SequenceEqual(actual));
        }
    }, rounds: 30);

    private static byte[] GetKey(int number) => [(byte)(number >> 8), (byte)number];
}
