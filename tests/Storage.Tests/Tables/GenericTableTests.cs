using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Tests.Tables;

public sealed class GenericTableTests
{
    private static readonly DerivedTable<string> First = new();
    private static readonly DerivedTable<string> Second = new();

    private readonly StateEdit _edit = new(StateTables.Empty);

    [Fact]
    public void Versions_are_the_same_object_until_a_table_changes()
    {
        _edit.Set(First, [1], "a");
        GenericTables version = _edit.Freeze().Generic;
        Assert.Null(_edit.Get(Second, [1]));
        Assert.False(_edit.Remove(First, [2]));
        Assert.Same(version, _edit.Freeze().Generic);
        _edit.Set(Second, [1], "b");
        GenericTables next = _edit.Freeze().Generic;
        Assert.Equal((1, 0, 1), (version.Get(First).Count, version.Get(Second).Count, next.Get(Second).Count));
        Assert.Same(version.Get(First), next.Get(First));
    }

    [Fact]
    public void A_failed_command_rolls_back_its_rows()
    {
        _edit.Set(First, [1], "a");
        StateEdit.Savepoint before = _edit.Save();
        _edit.Set(First, [1], "changed");
        _edit.Set(Second, [7], "new");
        _edit.Rollback(before);
        Assert.Equal(("a", null, 1), (_edit.Get(First, [1]), _edit.Get(Second, [7]), _edit.Changes.Count));
    }
}
