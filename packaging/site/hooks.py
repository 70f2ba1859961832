"""Adapts MkDocs to pages that are written to be read in the repository, and makes the search work without a server."""
import json
import posixpath
import re
from pathlib import Path

from mkdocs.structure.files import File, Files

ROOT = Path(__file__).resolve().parents[2]
INDEX = 'docs/README.md'
INTERNALS_INDEX = 'docs/internals/README.md'
SECTIONS = {
    'docs/guide': 'Guide',
    'docs/deploying': 'Concepts and deployment',
    'docs/configuring': 'Configuring',
    'docs/recipes': 'Recipes',
    'docs/operating': 'Operating',
    'docs/reference': 'Reference',
    'docs/internals': 'Internals',
}
PROJECT_PAGES = ['CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', 'src/README.md', 'test/README.md']

LIST_ITEM = re.compile(r'(?:[-*]|\d+\.) +')


def linked_paths(page):
    """Returns the files that a page links to, in order, as paths from the root of the repository."""
    targets = re.findall(r'\]\(([^)#:\s]+)[)#]', (ROOT / page).read_text(encoding='utf-8'))
    paths = (posixpath.normpath(posixpath.join(posixpath.dirname(page), target)) for target in targets)
    return [path for path in dict.fromkeys(paths) if (ROOT / path).is_file()]


def github_anchor(heading, separator):
    return re.sub(r'[^\w -]', '', heading.lower()).replace(' ', separator)


def on_config(config):
    """Makes the menu from the manual's index, so that a new page has to be listed only there."""
    listed = [*linked_paths(INDEX), *linked_paths(INTERNALS_INDEX)]
    sections = [
        {title: [path for path in listed if posixpath.dirname(path) == folder]} for folder, title in SECTIONS.items()
    ]
    config['nav'] = [{'Overview': 'README.md'}, {'Index': INDEX}, *sections, {'Project': PROJECT_PAGES}]
    config['mdx_configs']['toc']['slugify'] = github_anchor


def on_files(files, config):
    """Gives the site the layout of the repository, so that links to files outside docs/ work unchanged."""
    pages = ['README.md', *PROJECT_PAGES, *(f'docs/{file.src_uri}' for file in files.documentation_pages())]
    paths = {*pages, *(path for page in pages for path in linked_paths(page))}
    theme = [file for file in files if not Path(file.abs_src_path).is_relative_to(config['docs_dir'])]
    return Files([*theme, *(File(path, str(ROOT), config['site_dir'], False) for path in sorted(paths))])


def on_page_markdown(markdown, **_):
    """
    Translates GitHub's Markdown for Python-Markdown. The latter needs four spaces for each level of a list, and an empty
    line before an item that follows another block. It also keeps the backslash of `\\|` in a table's code spans.
    """
    lines = []
    item_columns = []
    is_fenced = False
    follows_block = False
    for line in markdown.split('\n'):
        text = line.lstrip(' ')
        if not text:
            lines.append('')
            follows_block = True
            continue
        column = len(line) - len(text)
        depth_before = len(item_columns)
        while not is_fenced and item_columns and column < item_columns[-1]:
            item_columns.pop()
        indent = 4 * len(item_columns) + column - (item_columns[-1] if item_columns else 0)
        item = None if is_fenced else LIST_ITEM.match(text)
        if item:
            item_columns.append(column + item.end())
            if follows_block or len(item_columns) != depth_before:
                lines.append('')
            follows_block = False
        elif text.startswith('```'):
            is_fenced = not is_fenced
            # Python-Markdown does not recognize a fence with words after its language.
            text = text.split()[0]
            follows_block = True
        elif text.startswith('|') and not is_fenced:
            text = re.sub(r'`[^`]*`', lambda span: span[0].replace('\\|', '|'), text)
        lines.append(' ' * indent + text)
    return '\n'.join(lines)


def on_post_build(config):
    """A page that was opened from the disk may neither fetch the index nor load a worker, so one script contains both."""
    site = Path(config['site_dir'])
    index = (site / 'search/search_index.json').read_text(encoding='utf-8')
    worker = next(site.glob('assets/javascripts/workers/search.*.js')).read_text(encoding='utf-8')
    (site / 'search/offline.js').write_text(
        f'var __search = {{ index: Promise.resolve({index}), '
        f'worker: URL.createObjectURL(new Blob([{json.dumps(worker)}], {{ type: "text/javascript" }})) }};\n',
        encoding='utf-8',
    )
