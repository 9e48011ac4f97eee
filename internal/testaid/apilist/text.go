package apilist

// This file writes types as text. types.TypeString does not fit: it shows the names of
// parameters and of aliases, which may change without breaking a program.

import (
	"fmt"
	"go/types"
	"strings"
)

func (l *lister) text(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return l.named(t)
	case *types.Pointer:
		return "*" + l.text(t.Elem())
	case *types.Slice:
		return "[]" + l.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), l.text(t.Elem()))
	case *types.Map:
		return "map[" + l.text(t.Key()) + "]" + l.text(t.Elem())
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] + l.text(t.Elem())
	case *types.Signature:
		return "func" + l.parameters(t.TypeParams()) + l.signature(t)
	case *types.TypeParam:
		return fmt.Sprintf("$%d", t.Index())
	case *types.Struct:
		var fields []string
		for f := range t.Fields() {
			fields = append(fields, f.Name()+" "+l.text(f.Type()))
		}
		return "struct{" + strings.Join(fields, "; ") + "}"
	case *types.Interface:
		if t.Empty() {
			return "any"
		}
	}
	return types.Unalias(t).String()
}

// named returns the name of t. If t is hidden and has no alias, named also lists its
// members, since a program can use them without naming t.
func (l *lister) named(t *types.Named) string {
	o := t.Origin().Obj()
	name := l.aliases[o]
	if name == "" {
		name = l.qualified(o)
		if l.hidden(o) && !l.reached[o] {
			l.reached[o] = true
			l.definition(name, t.Origin())
		}
	}
	var args []string
	for arg := range t.TypeArgs().Types() {
		args = append(args, l.text(arg))
	}
	return name + bracketed(args)
}

// signature returns the parameters and results of s.
func (l *lister) signature(s *types.Signature) string {
	params, results := l.tuple(s.Params()), l.tuple(s.Results())
	if s.Variadic() {
		last := len(params) - 1
		params[last] = "..." + strings.TrimPrefix(params[last], "[]")
	}
	text := "(" + strings.Join(params, ", ") + ")"
	switch len(results) {
	case 0:
		return text
	case 1:
		return text + " " + results[0]
	}
	return text + " (" + strings.Join(results, ", ") + ")"
}

func (l *lister) tuple(t *types.Tuple) (all []string) {
	for v := range t.Variables() {
		all = append(all, l.text(v.Type()))
	}
	return all
}

// parameters returns the constraints of type parameters, or "" if there are none.
func (l *lister) parameters(list *types.TypeParamList) string {
	var constraints []string
	for p := range list.TypeParams() {
		constraints = append(constraints, l.text(p.Constraint()))
	}
	return bracketed(constraints)
}

func bracketed(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return "[" + strings.Join(words, ", ") + "]"
}
