namespace Consul.Fast.Storage.Tables;

/// <summary>One version of all tables that few commands touch: the same object as long as none of them has changed.</summary>
internal sealed class RareTables(object?[] maps)
{
    public static readonly RareTables Empty = new([]);

    public ByteMap<TRow> Of<TRow>(GenericTable<TRow> table) =>
        table.Place < maps.Length && maps[table.Place] is ByteMap<TRow> map ? map : ByteMap<TRow>.Empty;

    /// <summary>This version with another map in one place.</summary>
    internal RareTables With(int place, object map)
    {
        object?[] changed = new object?[Math.Max(maps.Length, place + 1)];
        maps.CopyTo(changed, 0);
        changed[place] = map;
        return new RareTables(changed);
    }
}

/// <summary>Changes to them. What no command has asked for costs nothing.</summary>
internal sealed class RareTablesEdit(RareTables tables)
{
    private readonly List<Opened> _opened = [];
    private RareTables _frozen = tables;

    public ByteMapEdit<TRow> Of<TRow>(GenericTable<TRow> table)
    {
        foreach (Opened opened in _opened)
        {
            if (opened.Place == table.Place) return ((Opened<TRow>)opened).Edit;
        }

        var added = new Opened<TRow>(table, _frozen);
        _opened.Add(added);
        return added.Edit;
    }

    public RareTables Freeze()
    {
        foreach (Opened opened in _opened) _frozen = opened.Freeze(_frozen);
        return _frozen;
    }

    public void Reset(RareTables version)
    {
        _frozen = version;
        foreach (Opened opened in _opened) opened.Reset(version);
    }

    private abstract class Opened(int place)
    {
        public int Place => place;

        /// <summary>The last version, or one with the new rows.</summary>
        public abstract RareTables Freeze(RareTables last);

        public abstract void Reset(RareTables version);
    }

    private sealed class Opened<TRow>(GenericTable<TRow> table, RareTables version) : Opened(table.Place)
    {
        public ByteMapEdit<TRow> Edit { get; } = new(version.Of(table));

        public override RareTables Freeze(RareTables last)
        {
            ByteMap<TRow> map = Edit.Freeze();
            return ReferenceEquals(map, last.Of(table)) ? last : last.With(Place, map);
        }

        public override void Reset(RareTables version) => Edit.Reset(version.Of(table));
    }
}
