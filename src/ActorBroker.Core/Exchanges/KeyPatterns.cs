namespace ActorBroker.Core.Exchanges;

/// <summary>Finds the patterns that match a routing key, for exchanges of the type topic.</summary>
/// <remarks>
/// <para>The words of a key are separated by dots; the empty key has none. In a pattern, <c>*</c> stands for one word, and <c>#</c> for any
/// number of words, also none.</para>
/// <para>The patterns form a tree, by their words. For each word of the key, the search has a set of nodes, so its time is limited by the
/// number of words and nodes, whatever the patterns are. Not thread-safe.</para>
/// </remarks>
internal sealed class KeyPatterns
{
    private readonly Node _root = new(isAnyWords: false);
    private List<Node> _reached = [];
    private List<Node> _next = [];
    private long _step;

    public void Add(string pattern, int binding)
    {
        var node = _root;
        foreach (var range in Words(pattern)) node = node.After(pattern[range]);
        node.Bindings.Add(binding);
    }

    public void Find(ReadOnlySpan<char> key, List<int> found)
    {
        _reached.Clear();
        _step++;
        Reach(_root, _reached);
        foreach (var range in Words(key))
        {
            _next.Clear();
            _step++;
            foreach (var node in _reached)
            {
                if (node.IsAnyWords) Reach(node, _next);
                if (node.AnyWord is { } any) Reach(any, _next);
                if (node.Find(key[range]) is { } same) Reach(same, _next);
            }
            (_reached, _next) = (_next, _reached);
        }
        foreach (var node in _reached) found.AddRange(node.Bindings);
    }

    private void Reach(Node node, List<Node> nodes)
    {
        if (node.Step == _step) return;
        node.Step = _step;
        nodes.Add(node);
        if (node.AnyWords is { } none) Reach(none, nodes); // # also stands for no word.
    }

    private static MemoryExtensions.SpanSplitEnumerator<char> Words(ReadOnlySpan<char> key)
    {
        var words = key.Split('.');
        if (key.IsEmpty) words.MoveNext(); // Otherwise the empty key would have one word.
        return words;
    }

    private sealed class Node(bool isAnyWords)
    {
        private readonly Dictionary<string, Node> _words = new(StringComparer.Ordinal);

        /// <summary>True if this is the node of <c>#</c>.</summary>
        public bool IsAnyWords { get; } = isAnyWords;

        public Node? AnyWord { get; private set; }

        public Node? AnyWords { get; private set; }

        public List<int> Bindings { get; } = [];

        /// <summary>The last step of a search that has reached the node.</summary>
        public long Step { get; set; }

        public Node? Find(ReadOnlySpan<char> word) =>
            _words.Count > 0 && _words.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(word, out var node) ? node : null;

        /// <summary>Returns the node that follows this node for a word of a pattern, and creates it if needed.</summary>
        public Node After(string word)
        {
            if (word == "#") return IsAnyWords ? this : AnyWords ??= new(isAnyWords: true); // #.# is the same as #.
            if (word == "*") return AnyWord ??= new(isAnyWords: false);
            if (!_words.TryGetValue(word, out var node)) _words[word] = node = new(isAnyWords: false);
            return node;
        }
    }
}
