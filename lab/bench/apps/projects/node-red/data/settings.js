module.exports = { editorTheme: { page: { title: 'release-1' } } };
