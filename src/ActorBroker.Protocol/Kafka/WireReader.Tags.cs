namespace ActorBroker.Protocol.Kafka;

internal ref partial struct WireReader
{
    /// <summary>Starts the tagged fields that end each structure of a flexible version (KIP-482).</summary>
    public Tags Tags()
    {
        var count = UnsignedVarint();
        return count <= Remaining / 2
            ? new Tags { Left = (int)count, End = _position }
            : throw new WireException(
                $"A structure before byte {_position} has {count} tagged fields, but only {Remaining} bytes are left.");
    }

    /// <summary>Moves to the next tagged field, and returns false after the last field. The caller reads the fields that it supports, and
    /// this method skips the others.</summary>
    public bool Next(ref Tags tags)
    {
        if (_position > tags.End)
            throw new WireException($"Tagged field {tags.Number} ends at byte {tags.End}, inside its value.");
        _position = tags.End;
        if (tags.Left == 0) return false;
        tags.Left--;
        tags.Number = UnsignedVarint();
        var size = UnsignedVarint();
        if (size > (uint)Remaining)
            throw new WireException($"Tagged field {tags.Number} is {size} bytes long, but only {Remaining} remain.");
        tags.End = _position + (int)size;
        return true;
    }

    /// <summary>Skips all tagged fields of a structure.</summary>
    public void SkipTags()
    {
        var tags = Tags();
        while (Next(ref tags))
        {
        }
    }

    /// <summary>Skips the tagged fields after the last field of a structure, and returns the value that the caller has read.</summary>
    public T SkipTagsAfter<T>(T value)
    {
        SkipTags();
        return value;
    }
}

/// <summary>The position of <see cref="WireReader.Next"/> in a structure's tagged fields.</summary>
internal struct Tags
{
    /// <summary>The number of the current field.</summary>
    public uint Number { get; internal set; }

    internal int Left { get; set; }

    /// <summary>The index of the first byte after the current field.</summary>
    internal int End { get; set; }
}
